# SPDX-License-Identifier: Apache-2.0
"""A watch that resumes on any node."""
import collections
from collections.abc import Iterator
from typing import Any, TypeVar

from . import _policy as policy
from ._core import Core
from ._error import SoukError
from ._method import Method
from ._stream import Stream

Response = TypeVar("Response")


class Watch(Iterator[Response]):
    """The messages of a watch. One thread iterates over it; any thread may close it to end the loop."""

    def __init__(self, core: Core, method: Method, request: Any) -> None:
        self._core, self._method, self._request = core, method, request
        self._retry = core._outage()
        self._held: collections.deque[Response] = collections.deque()
        self._held_bytes = 0
        self._stream: Stream[Any, Any] | None = None
        self._closed = False

    def __next__(self) -> Response:
        try:
            while not self._held and not self._closed:
                self._attempt()
        except BaseException:
            self.close()
            raise
        if self._closed:
            raise StopIteration
        return self._held.popleft()

    def _attempt(self) -> None:
        try:
            self._fill()
        except SoukError as error:
            self._disconnect()
            resumes = not self._closed and self._held_bytes <= policy.SNAPSHOT_MAX_BYTES and self._retry.pause(error)
            if not resumes and not self._closed:
                raise
            self._held.clear()
            self._stream, self._held_bytes = None, 0

    def _fill(self) -> None:
        """A snapshot cannot be resumed, so its messages are held back until one has a token."""
        if self._stream is None:
            self._stream = self._core._stream(self._method, self._core._stall_timeout).send_last(self._request)
            if self._closed:  # by another thread, which may not have seen this stream
                self._disconnect()
        while True:
            response = self._stream._expect()
            self._held.append(response)
            if response.resume_token:
                self._request.resume_token, self._held_bytes = response.resume_token, 0
                self._retry.reset()
                return
            self._held_bytes += response.ByteSize()
            if self._held_bytes > policy.SNAPSHOT_MAX_BYTES:
                return

    def _disconnect(self) -> None:
        if stream := self._stream:
            stream.close()

    def close(self) -> None:
        self._closed = True
        self._disconnect()

    def __enter__(self) -> "Watch[Response]":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()
