# SPDX-License-Identifier: Apache-2.0
"""What the generated table says about a method, and how that applies to its messages."""
import dataclasses
import secrets
import time
import uuid
from collections.abc import Iterable, Iterator, Mapping
from typing import Any, Protocol

from ._error import item_failure, items_failed


def uuid7() -> str:
    milliseconds = time.time_ns() // 1_000_000
    bits = milliseconds << 80 | 7 << 76 | secrets.randbits(12) << 64 | 2 << 62 | secrets.randbits(62)
    return str(uuid.UUID(int=bits))


class Strings(Protocol):
    """A collection of strings, but not a str, whose __contains__ does not accept every object."""

    def __iter__(self) -> Iterator[str]: ...
    def __contains__(self, value: object, /) -> bool: ...


def checked(descriptor: Any, given: Any, path: str = "") -> Any:
    """Rejects a string that protobuf would split into characters. Returns a copy, because it consumes iterators."""
    if not isinstance(given, Mapping):
        return given
    fields = dict(given)
    for name, value in given.items():
        field = descriptor.fields_by_name.get(name)
        if field is None:  # protobuf reports it
            continue
        repeated = field.is_repeated if hasattr(field, "is_repeated") else field.label == field.LABEL_REPEATED
        if repeated and isinstance(value, str | bytes) and len(value) > 1:
            raise TypeError(f"{path}{name} is a repeated field; pass a list, not a string")
        if field.message_type and not repeated:
            fields[name] = checked(field.message_type, value, f"{path}{name}.")
        elif field.message_type and isinstance(value, Iterable) and not isinstance(value, Mapping):
            fields[name] = [checked(field.message_type, each, f"{path}{name}[{index}].") for index, each in enumerate(value)]
    return fields


def build(message_type: Any, request: Any, fields: dict[str, Any]) -> Any:
    """Always a new message, so that the caller's own never gets a key or a token."""
    if request is not None and fields:
        raise TypeError("pass either a request message or its fields, not both")
    message = message_type(**checked(message_type.DESCRIPTOR, fields))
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
