# SPDX-License-Identifier: Apache-2.0
"""Unary calls and plain streams on grpc.aio. The generated AsyncClient adds a method for each RPC."""
import asyncio
import contextlib
import functools
from collections.abc import AsyncIterator, Sequence
from typing import Any, Generic, TypeVar

import grpc

from ._call import Call
from ._core import Base
from ._error import SoukError, from_grpc, make_error
from ._method import Method
from ._nodes import Node, Tls, open_channel
from ._stream import Request, Response

_Self = TypeVar("_Self", bound="AsyncCore")


async def _finish(pending: Any, timeout: float | None = None) -> Any:
    """grpc.aio reports a cancelled call like a cancelled task, so the call runs in a task of its own."""
    task = asyncio.ensure_future(pending)
    try:
        done, _ = await asyncio.wait([task], timeout=timeout)
    finally:
        task.cancel()
    if not done:
        raise make_error(grpc.StatusCode.DEADLINE_EXCEEDED, "the node stopped responding")
    if task.cancelled():
        raise make_error(grpc.StatusCode.CANCELLED, "the stream or its client was closed")
    return task.result()


async def _drain(queue: "asyncio.Queue[bytes | None]") -> AsyncIterator[bytes]:
    while (message := await queue.get()) is not None:
        yield message


class AsyncStream(Generic[Request, Response]):
    """A stream that is not retried. Iterate over it for the responses."""

    def __init__(self, node: Node, method: Method, metadata: Any, stall_timeout: float | None) -> None:
        self._node, self._method, self._stall_timeout = node, method, stall_timeout
        self._outgoing: asyncio.Queue[bytes | None] = asyncio.Queue()
        begin = node.channel.stream_stream(method.path, response_deserializer=method.response.FromString)
        self._call = begin(_drain(self._outgoing), metadata=metadata)
        self._responses = self._call.__aiter__()

    def send(self, request: Request) -> None:
        """Queues a message without waiting. An error shows when you receive."""
        self._outgoing.put_nowait(self._method.request.SerializeToString(request))

    def close_send(self) -> None:
        """Tells the server that no more messages follow."""
        self._outgoing.put_nowait(None)

    def send_last(self, request: Request) -> "AsyncStream[Request, Response]":
        self.send(request)
        self.close_send()
        return self

    async def _next(self) -> Any:
        try:
            return await anext(self._responses, None)
        except grpc.RpcError as failed:
            # grpc.aio puts INTERNAL in place of the status of a stream that ends during a write.
            lost = failed.details() == "Internal error from Core"
            raise make_error(grpc.StatusCode.UNAVAILABLE, "the node ended the stream") if lost else from_grpc(failed) from None

    async def receive(self) -> Response | None:
        """The next response, or None at the end of the stream. Cancelling it closes the stream."""
        response = None
        try:
            response = await _finish(self._next(), self._stall_timeout)
        except SoukError as error:
            self._node.report(error)
            raise
        finally:
            if response is None:
                self.close()
        self._node.report(None)
        return response

    def close(self) -> None:
        """Cancels the stream, unless it has ended."""
        self._call.cancel()
        self.close_send()

    async def __aiter__(self) -> AsyncIterator[Response]:
        while (response := await self.receive()) is not None:
            yield response

    async def __aenter__(self) -> "AsyncStream[Request, Response]":
        return self

    async def __aexit__(self, *_: object) -> None:
        self.close()


class AsyncCore(Base):
    _semaphore = asyncio.Semaphore

    def _connect(self, address: str, tls: Tls | None, interceptors: Sequence[Any]) -> Any:
        try:
            asyncio.get_running_loop()
        except RuntimeError:
            raise RuntimeError("make the AsyncClient inside the event loop that will use it") from None
        return open_channel(grpc.aio, address, tls, interceptors=list(interceptors))

    @functools.cached_property
    def _closed(self) -> asyncio.Event:
        return asyncio.Event()

    async def close(self) -> None:
        """Closes the connections, and cancels open calls and streams."""
        self._nodes.closed.set()
        self._closed.set()
        for node in self._nodes.all:
            await node.channel.close()

    async def __aenter__(self: _Self) -> _Self:  # noqa: PYI019 (typing.Self needs Python 3.11)
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    async def _call(self, method: Method, request: Any, timeout: float | None) -> Any:
        call = Call(self._nodes, method, request, self._timeout if timeout is None else timeout)
        try:
            await asyncio.wait_for(self._slots.acquire(), call.left() if self._slots.locked() else None)
        except asyncio.TimeoutError:  # noqa: UP041 (not the built-in one before Python 3.11)
            raise call.not_sent() from None
        try:
            while True:
                try:
                    return call.answered(await _finish(call.attempt()))
                except (grpc.RpcError, SoukError) as error:
                    pause = call.failed(error)
                with contextlib.suppress(asyncio.TimeoutError):
                    await asyncio.wait_for(self._closed.wait(), pause)
        finally:
            self._slots.release()

    async def _pages(self, method: Method, request: Any, timeout: float | None, items: str) -> AsyncIterator[Any]:
        while True:
            page = await self._call(method, request, timeout)
            for item in getattr(page, items):
                yield item
            if not page.next_page_token:
                return
            request.page_token = page.next_page_token

    def _stream(self, method: Method, stall_timeout: float | None = None) -> AsyncStream[Any, Any]:
        return AsyncStream(self._nodes.pick(), method, self._nodes.metadata, stall_timeout)
