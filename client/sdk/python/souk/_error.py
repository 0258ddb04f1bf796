# SPDX-License-Identifier: Apache-2.0
"""Errors of calls and of single items."""
import dataclasses
from typing import Any

import grpc
from google.rpc import error_details_pb2, status_pb2

from . import _policy as policy

_CODES = {code.value[0]: code for code in grpc.StatusCode}
_CLASSES: dict[str, type["SoukError"]] = {}


@dataclasses.dataclass(frozen=True)
class ItemFailure:
    """An item that was rejected. `index` is its position in the batch, from 0."""

    index: int
    code: grpc.StatusCode
    reason: str
    message: str
    field: str


class SoukError(Exception):
    """A failed call. `souk.errors` has a subclass for each known reason."""

    reason = ""

    def __init_subclass__(cls) -> None:
        _CLASSES.setdefault(cls.reason, cls)

    def __init__(self, message: str, code: grpc.StatusCode = grpc.StatusCode.UNKNOWN) -> None:
        super().__init__(message)
        self.message = message
        self.code = code
        #: Details by name, such as "lines[0].available".
        self.metadata: dict[str, str] = {}
        #: What is wrong with each invalid field, by its path.
        self.violations: dict[str, str] = {}
        #: Seconds that the server asked to wait, or 0.
        self.retry_after = 0.0
        #: The write may have been applied. Send `request` again to get its result.
        self.outcome_unknown = False
        #: The request as it was sent, with its idempotency keys.
        self.request: Any = None
        #: The rejected items, and the response that has the results of the others.
        self.failures: list[ItemFailure] = []
        self.response: Any = None

    def __str__(self) -> str:
        return f"{self.reason}: {self.message}"

    @property
    def retryable(self) -> bool:
        """Whether the same request may succeed later."""
        reasons = [self.reason, *(failure.reason for failure in self.failures)]
        return transient(self) or self.retry_after > 0 or any(r in policy.RETRY_REASONS for r in reasons)


def transient(error: SoukError) -> bool:
    return error.code.name in policy.TRANSIENT_CODES


def make_error(code: grpc.StatusCode, message: str, reason: str = "") -> SoukError:
    reason = reason or policy.REASON_OF_CODE.get(code.name, "INTERNAL")
    error = _CLASSES.get(reason, SoukError)(message, code)
    error.reason = reason
    return error


def from_grpc(failed: Any) -> SoukError:
    trailers = dict(tuple(failed.trailing_metadata() or ()))
    error = make_error(failed.code(), failed.details() or "", trailers.get("souk-reason", ""))
    pushback = trailers.get("grpc-retry-pushback-ms", "")
    error.retry_after = int(pushback) / 1000 if pushback.isdecimal() else 0
    info, bad = error_details_pb2.ErrorInfo(), error_details_pb2.BadRequest()
    for detail in status_pb2.Status.FromString(trailers.get("grpc-status-details-bin", b"")).details:
        if detail.Unpack(info):
            error.metadata = dict(info.metadata)
        elif detail.Unpack(bad):
            error.violations = {each.field: each.description for each in bad.field_violations}
    return error


def item_failure(index: int, status: Any) -> ItemFailure:
    code = _CODES.get(status.code, grpc.StatusCode.UNKNOWN)
    return ItemFailure(index, code, status.reason, status.message, status.field)


def items_failed(failures: list[ItemFailure], response: Any) -> SoukError:
    """Takes the code of an item that is worth retrying, if there is one."""
    shown = next((each for each in failures if each.reason in policy.RETRY_REASONS), failures[0])
    message = f"{len(failures)} failed; item {shown.index}: {shown.reason}: {shown.message}"
    error = make_error(shown.code, message, "ITEMS_FAILED")
    error.failures, error.response = failures, response
    return error
