# SPDX-License-Identifier: Apache-2.0
"""The attempts of one unary call. It does no I/O, so the blocking and the asyncio client share it."""
from typing import Any

import grpc

from . import _policy as policy
from ._error import SoukError, from_grpc, make_error, transient
from ._method import Method
from ._nodes import Nodes
from ._retry import Retry


class Call:
    def __init__(self, nodes: Nodes, method: Method, request: Any, timeout: float) -> None:
        method.add_keys(request)
        self._nodes, self._method, self._request, self._timeout = nodes, method, request, timeout
        self._retry = Retry(timeout, nodes.closed)
        self._last: SoukError | None = None
        self._uncertain = False

    def left(self) -> float:
        return max(min(self._retry.left(), policy.TIMER_MAX_MS / 1000), 0)

    def not_sent(self) -> SoukError:
        error = make_error(grpc.StatusCode.DEADLINE_EXCEEDED, "not sent, because max_calls calls were in progress")
        error.request = self._request
        return error

    def attempt(self) -> Any:
        """Returns what the channel does: the response, or an awaitable of it."""
        seconds = self.left()
        if len(self._nodes.all) > 1:  # a frozen node takes all the time that it is given
            seconds = min(seconds, max(seconds / 2, self._timeout / 4))
        self._node, method = self._nodes.pick(), self._method
        call = self._node.channel.unary_unary(method.path, method.request.SerializeToString, method.response.FromString)
        return call(self._request, timeout=seconds, metadata=self._nodes.metadata)

    def answered(self, response: Any) -> Any:
        self._node.report(None)
        self._method.check_items(response)
        return response

    def failed(self, cause: Exception) -> float:
        """Returns the seconds until the next attempt, or raises the call's error."""
        error = cause if isinstance(cause, SoukError) else from_grpc(cause)
        if error is not cause:
            self._node.report(error)
        self._uncertain = self._uncertain or transient(error) or error.reason == "INTERNAL"
        # A last attempt that runs out of time must not hide a cause that a node named.
        if error.reason != "TIMED_OUT" or self._last is None or self._last.reason == "UNREACHABLE":
            self._last = error
        pause, last = self._retry.delay(error), self._last
        if pause is not None and not self._nodes.closed.is_set():
            return pause
        last.request = self._request
        last.outcome_unknown = bool(self._method.key) and self._uncertain and (last.retryable or last.reason == "INTERNAL")
        raise last from None
