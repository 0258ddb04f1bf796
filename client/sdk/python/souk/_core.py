# SPDX-License-Identifier: Apache-2.0
"""Unary calls with retries and failover. The generated Client adds a method for each RPC."""
from collections.abc import Iterator, Sequence
from typing import Any, TypeVar

import grpc

from . import _policy as policy
from ._error import SoukError, from_grpc, transient
from ._method import Method
from ._nodes import Node, Nodes, Tls
from ._retry import Retry
from ._stream import Stream

_Self = TypeVar("_Self", bound="Core")


class Core:
    def __init__(self, addresses: str | Sequence[str], *, tls: Tls | None = None,
                 api_key: str | None = None, timeout: float = policy.TIMEOUT_MS / 1000,
                 outage_timeout: float = policy.OUTAGE_TIMEOUT_MS / 1000,
                 stall_timeout: float = policy.STALL_TIMEOUT_MS / 1000) -> None:
        """`addresses` are host:port, as a list or separated by commas. Times are in seconds.

        `timeout` limits a call with all its attempts. A sender or watch leaves a node that is silent
        for `stall_timeout`, and fails once it has tried to reconnect for `outage_timeout`.
        """
        self._nodes = Nodes(addresses, tls, api_key)
        self._timeout, self._outage_timeout = timeout, outage_timeout
        self._stall_timeout = min(stall_timeout, policy.TIMER_MAX_MS / 1000)

    def close(self) -> None:
        """Closes the connections, and cancels open calls and streams."""
        self._nodes.close()

    def __enter__(self: _Self) -> _Self:  # noqa: PYI019 (typing.Self needs Python 3.11)
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def _attempt(self, node: Node, method: Method, request: Any, timeout: float) -> Any:
        call = node.channel.unary_unary(method.path, method.request.SerializeToString,
                                        method.response.FromString)
        try:
            response = call(request, timeout=timeout, metadata=self._nodes.metadata)
        except grpc.RpcError as failed:
            error = from_grpc(failed)
            node.report(error)
            raise error from None
        node.report(None)
        method.check_items(response)
        return response

    def _call(self, method: Method, request: Any, timeout: float | None) -> Any:
        method.add_keys(request)
        whole = self._timeout if timeout is None else timeout
        retry = Retry(whole, self._nodes.closed)
        last: SoukError | None = None
        uncertain = False
        while True:
            seconds = min(retry.left(), policy.TIMER_MAX_MS / 1000)
            if len(self._nodes.all) > 1:  # a frozen node takes all the time that it is given
                seconds = min(seconds, max(seconds / 2, whole / 4))
            try:
                return self._attempt(self._nodes.pick(), method, request, seconds)
            except SoukError as error:
                uncertain = uncertain or transient(error) or error.reason == "INTERNAL"
                # A last attempt that runs out of time must not hide a cause that a node named.
                if error.reason != "TIMED_OUT" or last is None or last.reason == "UNREACHABLE":
                    last = error
                if retry.pause(error):
                    continue
            last.request = request
            last.outcome_unknown = bool(method.key) and uncertain and (
                last.retryable or last.reason == "INTERNAL")
            raise last

    def _pages(self, method: Method, request: Any, timeout: float | None, items: str) -> Iterator[Any]:
        while True:
            page = self._call(method, request, timeout)
            yield from getattr(page, items)
            if not page.next_page_token:
                return
            request.page_token = page.next_page_token

    def _stream(self, method: Method, stall_timeout: float | None = None) -> Stream[Any, Any]:
        return Stream(self._nodes.pick(), method, self._nodes.metadata, stall_timeout)

    def _outage(self) -> Retry:
        return Retry(self._outage_timeout, self._nodes.closed)
