# SPDX-License-Identifier: Apache-2.0
"""One streaming call to one node."""
import queue
import threading
import weakref
from collections.abc import Iterator
from typing import Any, Generic, TypeVar

import grpc

from ._error import from_grpc, make_error
from ._method import Method
from ._nodes import Node

Request = TypeVar("Request")
Response = TypeVar("Response")


class Stream(Generic[Request, Response]):
    """A stream that is not retried. Iterate over it for the responses."""

    def __init__(self, node: Node, method: Method, metadata: Any, stall_timeout: float | None) -> None:
        self._node, self._stall_timeout = node, stall_timeout
        self._stalled = False
        self._outgoing: queue.SimpleQueue[bytes | None] = queue.SimpleQueue()
        # gRPC cancels a call that is dropped, but its thread would wait on the queue for ever.
        weakref.finalize(self, self._outgoing.put, None).atexit = False
        self._serialize = method.request.SerializeToString
        begin = node.channel.stream_stream(method.path, response_deserializer=method.response.FromString)
        self._call = begin(iter(self._outgoing.get, None), metadata=metadata)

    def send(self, request: Request) -> None:
        """Queues a message without waiting. An error shows when you receive."""
        self._outgoing.put(self._serialize(request))

    def close_send(self) -> None:
        """Tells the server that no more messages follow."""
        self._outgoing.put(None)

    def send_last(self, request: Request) -> "Stream[Request, Response]":
        self.send(request)
        self.close_send()
        return self

    def receive(self) -> Response | None:
        """The next response, or None at the end of the stream."""
        watchdog = threading.Timer(self._stall_timeout, self._stall) if self._stall_timeout else None
        if watchdog:
            watchdog.daemon = True
            watchdog.start()
        try:
            response = next(self._call, None)
        except grpc.RpcError as failed:
            error = (make_error(grpc.StatusCode.DEADLINE_EXCEEDED, "the node stopped responding")
                     if self._stalled else from_grpc(failed))
            self._node.report(error)
            self.close_send()
            raise error from None
        finally:
            if watchdog:
                watchdog.cancel()
        self._node.report(None)
        if response is None:
            self.close_send()
        return response

    def _expect(self) -> Response:
        response = self.receive()
        if response is None:
            raise make_error(grpc.StatusCode.UNAVAILABLE, "the node ended the stream")
        return response

    def _stall(self) -> None:
        self._stalled = True
        self._call.cancel()

    def close(self) -> None:
        """Cancels the stream, unless it has ended."""
        self._call.cancel()
        self.close_send()

    def __iter__(self) -> Iterator[Response]:
        while (response := self.receive()) is not None:
            yield response

    def __enter__(self) -> "Stream[Request, Response]":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()
