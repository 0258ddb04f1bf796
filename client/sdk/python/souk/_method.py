# SPDX-License-Identifier: Apache-2.0
"""What the generated table says about a method, and how that applies to its messages."""
import dataclasses
import secrets
import time
import uuid
from typing import Any

from ._error import item_failure, items_failed


def uuid7() -> str:
    milliseconds = time.time_ns() // 1_000_000
    bits = milliseconds << 80 | 7 << 76 | secrets.randbits(12) << 64 | 2 << 62 | secrets.randbits(62)
    return str(uuid.UUID(int=bits))


def build(message_type: Any, request: Any, fields: dict[str, Any]) -> Any:
    """Always a new message, so that the caller's own never gets a key or a token."""
    if request is not None and fields:
        raise TypeError("pass either a request message or its fields, not both")
    message = message_type(**fields)
    if request is not None:
        message.CopyFrom(request)
    return message


@dataclasses.dataclass(frozen=True)
class Method:
    path: str
    request: Any
    response: Any
    key: str
    key_list: str
    failures: str

    def add_keys(self, request: Any) -> None:
        for holder in getattr(request, self.key_list) if self.key_list else [request]:
            if self.key and not getattr(holder, self.key):
                setattr(holder, self.key, uuid7())

    def check_items(self, response: Any) -> None:
        results = getattr(response, self.failures) if self.failures else []
        failures = [item_failure(getattr(result, "index", position), result.status)
                    for position, result in enumerate(results) if result.status.code]
        if failures:
            raise items_failed(failures, response)
