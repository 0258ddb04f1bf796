# SPDX-License-Identifier: Apache-2.0
"""Senders and watches for asyncio. Each runs the blocking one's protocol in a thread, over streams of the event loop."""
import asyncio
import contextlib
import contextvars
import threading
import weakref
from collections.abc import AsyncIterator, Callable, Iterable, Mapping
from concurrent.futures import Future
from typing import Any, Generic

from ._async_core import AsyncCore, AsyncStream
from ._method import Method
from ._sender import Sender, SendResult, Update
from ._stream import Response, Stream
from ._watch import Watch


def _in_thread(function: Callable[[], Any]) -> "asyncio.Future[Any]":
    """Unlike the loop's executor, it cannot run out of threads, and does not delay the program's exit."""
    result: Future[Any] = Future()
    result.set_running_or_notify_cancel()

    def run() -> None:
        try:
            result.set_result(function())
        except BaseException as error:  # noqa: BLE001 (raised by whoever awaits it)
            result.set_exception(error)

    threading.Thread(target=contextvars.copy_context().run, args=[run], daemon=True).start()
    return asyncio.wrap_future(result)


def _post(loop: asyncio.AbstractEventLoop, *call: Any) -> None:
    with contextlib.suppress(RuntimeError):  # the loop is closed, and its streams with it
        loop.call_soon_threadsafe(*call)


class _BlockingStream(Stream[Any, Any]):
    def __init__(self, loop: asyncio.AbstractEventLoop, stream: AsyncStream[Any, Any]) -> None:
        self._loop, self._stream = loop, stream
        self._close = weakref.finalize(self, _post, loop, stream.close)

    def send(self, request: Any) -> None:
        _post(self._loop, self._stream._outgoing.put_nowait, request.SerializeToString())

    def close_send(self) -> None:
        _post(self._loop, self._stream.close_send)

    def receive(self) -> Any:
        return asyncio.run_coroutine_threadsafe(self._stream.receive(), self._loop).result()

    def close(self) -> None:
        self._close()


class _BlockingCore:
    """What a Sender or Watch uses of its client."""

    def __init__(self, core: AsyncCore) -> None:
        self._core, self._loop = core, asyncio.get_running_loop()
        self._outage, self._stall_timeout = core._outage, core._stall_timeout
        self.abandoned = False

    def _stream(self, method: Method, stall_timeout: float) -> Stream[Any, Any]:
        async def begin() -> Stream[Any, Any]:
            if self.abandoned:
                raise asyncio.CancelledError
            return _BlockingStream(self._loop, self._core._stream(method, stall_timeout))

        return asyncio.run_coroutine_threadsafe(begin(), self._loop).result()


class AsyncSender(Generic[Update]):
    """As Sender. Tasks may share it: their sends run in the order of the calls."""

    def __init__(self, sender: Sender[Update]) -> None:
        self._sender, self._sending = sender, asyncio.Lock()

    @classmethod
    async def _open(cls, core: AsyncCore, method: Method, opening: Any) -> "AsyncSender[Any]":
        blocking: Any = _BlockingCore(core)
        try:
            return cls(await _in_thread(lambda: Sender(blocking, method, opening)))
        except asyncio.CancelledError:
            blocking.abandoned = True  # a later attempt would supersede the source's next sender
            raise

    @property
    def position(self) -> int:
        """How many updates of this source Souk has. The next one sent is number position + 1."""
        return self._sender.position

    async def send(self, updates: Iterable[Update | Mapping[str, Any]]) -> SendResult:
        """As Sender.send. Cancelling it closes the sender."""
        listed = list(updates)
        async with self._sending:
            try:
                return await _in_thread(lambda: self._sender.send(listed))
            except asyncio.CancelledError:
                self.close()
                raise

    def close(self) -> None:
        """Ends the stream. A send in progress fails with souk.errors.CancelledError."""
        self._sender.close()

    async def __aenter__(self) -> "AsyncSender[Update]":
        return self

    async def __aexit__(self, *_: object) -> None:
        self.close()


class AsyncWatch(AsyncIterator[Response]):
    """As Watch. Cancelling the wait for a message loses none."""

    def __init__(self, core: AsyncCore, method: Method, request: Any) -> None:
        blocking: Any = _BlockingCore(core)
        self._watch: Watch[Response] = Watch(blocking, method, request)
        self._next: asyncio.Future[Response | None] | None = None

    async def __anext__(self) -> Response:
        pending = self._next = self._next or _in_thread(lambda: next(self._watch, None))
        await asyncio.wait([pending])
        self._next = None
        if (response := pending.result()) is None:
            raise StopAsyncIteration
        return response

    def close(self) -> None:
        self._watch.close()

    async def __aenter__(self) -> "AsyncWatch[Response]":
        return self

    async def __aexit__(self, *_: object) -> None:
        self.close()
