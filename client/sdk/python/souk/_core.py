# SPDX-License-Identifier: Apache-2.0
"""Unary calls with retries and failover. The generated Client adds a method for each RPC."""
import threading
from collections.abc import Iterator, Sequence
from typing import Any, TypeVar

import grpc

from . import _policy as policy
from ._call import Call
from ._error import SoukError
from ._method import Method
from ._nodes import Nodes, Tls, open_channel
from ._retry import Retry
from ._stream import Stream

_Self = TypeVar("_Self", bound="Core")


class Base:
    """What the blocking and the asyncio client share."""

    _semaphore: Any

    def __init__(self, addresses: str | Sequence[str], *, tls: Tls | None = None,
                 api_key: str | None = None, timeout: float = policy.TIMEOUT_MS / 1000,
                 outage_timeout: float = policy.OUTAGE_TIMEOUT_MS / 1000,
                 stall_timeout: float = policy.STALL_TIMEOUT_MS / 1000,
                 max_calls: int = policy.CALLS_MAX, interceptors: Sequence[Any] = ()) -> None:
        """`addresses` are host:port, as a list or separated by commas. Times are in seconds.

        `timeout` limits a call with all its attempts. A sender or watch leaves a node that is silent
        for `stall_timeout`, and fails once it has tried to reconnect for `outage_timeout`. Beyond
        `max_calls` unary calls in progress, further ones wait within their timeout.
        """
        if max_calls < 1:
            raise ValueError("max_calls must be at least 1")
        self._nodes = Nodes(addresses, tls, api_key, lambda address: self._connect(address, tls, interceptors))
        self._slots = self._semaphore(max_calls)
        self._timeout, self._outage_timeout = timeout, outage_timeout
        self._stall_timeout = min(stall_timeout, policy.TIMER_MAX_MS / 1000)

    def _connect(self, address: str, tls: Tls | None, interceptors: Sequence[Any]) -> Any:
        raise NotImplementedError

    def _outage(self) -> Retry:
        return Retry(self._outage_timeout, self._nodes.closed)


class Core(Base):
    _semaphore = threading.Semaphore

    def _connect(self, address: str, tls: Tls | None, interceptors: Sequence[Any]) -> Any:
        return grpc.intercept_channel(open_channel(grpc, address, tls), *interceptors)

    def close(self) -> None:
        """Closes the connections, and cancels open calls and streams."""
        self._nodes.closed.set()
        for node in self._nodes.all:
            node.channel.close()

    def __enter__(self: _Self) -> _Self:  # noqa: PYI019 (typing.Self needs Python 3.11)
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def _call(self, method: Method, request: Any, timeout: float | None) -> Any:
        call = Call(self._nodes, method, request, self._timeout if timeout is None else timeout)
        if not self._slots.acquire(timeout=call.left()):
            raise call.not_sent()
        try:
            while True:
                try:
                    return call.answered(call.attempt())
                except (grpc.RpcError, SoukError) as error:
                    self._nodes.closed.wait(call.failed(error))
        finally:
            self._slots.release()

    def _pages(self, method: Method, request: Any, timeout: float | None, items: str) -> Iterator[Any]:
        while True:
            page = self._call(method, request, timeout)
            yield from getattr(page, items)
            if not page.next_page_token:
                return
            request.page_token = page.next_page_token

    def _stream(self, method: Method, stall_timeout: float | None = None) -> Stream[Any, Any]:
        return Stream(self._nodes.pick(), method, self._nodes.metadata, stall_timeout)
