# SPDX-License-Identifier: Apache-2.0
"""The connections to the nodes, and which one gets the next attempt."""
import dataclasses
import os
import pathlib
import random
import re
import threading
import time
from collections.abc import Callable, Sequence
from typing import Any

import grpc

from . import _policy as policy
from ._error import SoukError, make_error, transient

_CHANNEL_OPTIONS = [
    ("grpc.enable_retries", 0),
    ("grpc.enable_http_proxy", 0),
    ("grpc.service_config_disable_resolution", 1),
    ("grpc.use_local_subchannel_pool", 1),
    ("grpc.max_reconnect_backoff_ms", policy.RECONNECT_MAX_MS),
    ("grpc.keepalive_time_ms", policy.KEEPALIVE_MS),
    ("grpc.keepalive_timeout_ms", policy.KEEPALIVE_TIMEOUT_MS),
    ("grpc.max_receive_message_length", policy.RESPONSE_MAX_BYTES),
]


@dataclasses.dataclass(frozen=True)
class Tls:
    """Paths of PEM files. Without `authority`, gRPC's default CAs verify the nodes."""

    authority: str | os.PathLike[str] | None = None
    certificate: str | os.PathLike[str] | None = None
    key: str | os.PathLike[str] | None = None


def open_channel(library: Any, address: str, tls: Tls | None, **more: Any) -> Any:
    """`library` is grpc or grpc.aio."""
    if tls is None:
        return library.insecure_channel(f"dns:///{address}", _CHANNEL_OPTIONS, **more)
    if bool(tls.certificate) != bool(tls.key):
        raise ValueError("a client certificate and its key must be given together")
    files = [pathlib.Path(path).read_bytes() if path else None
             for path in (tls.authority, tls.key, tls.certificate)]
    return library.secure_channel(f"dns:///{address}", grpc.ssl_channel_credentials(*files), _CHANNEL_OPTIONS, **more)


@dataclasses.dataclass
class Node:
    channel: Any
    avoid_until: float = 0

    def report(self, error: SoukError | None) -> None:
        """Records how an attempt ended."""
        self.avoid_until = time.monotonic() + policy.AVOID_MS / 1000 if error and transient(error) else 0


class Nodes:
    def __init__(self, addresses: str | Sequence[str], tls: Tls | None, api_key: str | None,
                 connect: Callable[[str], Any]) -> None:
        names = [name.strip() for name in (addresses.split(",") if isinstance(addresses, str) else addresses)]
        for name in names or [""]:
            if not re.fullmatch(policy.ADDRESS, name):
                raise ValueError(f"the address {name!r} is not host:port")
            if api_key and tls is None and not re.fullmatch(policy.LOOPBACK, name):
                raise ValueError(f"an API key needs TLS, because {name} is not a loopback address")
        if api_key and not re.fullmatch(policy.API_KEY, api_key):
            raise ValueError("the API key must begin with souk_ and be printable ASCII without spaces")
        self.metadata = (("authorization", f"Bearer {api_key}"),) if api_key else ()
        self.all = [Node(connect(name)) for name in names]
        self.closed = threading.Event()
        self._turn = random.randrange(len(names))
        self._lock = threading.Lock()

    def pick(self) -> Node:
        """The next node in turn that is not avoided, or else the one that failed longest ago."""
        if self.closed.is_set():
            raise make_error(grpc.StatusCode.CANCELLED, "the client is closed")
        now = time.monotonic()
        with self._lock:
            order = [(self._turn + step) % len(self.all) for step in range(1, len(self.all) + 1)]
            self._turn = min(order, key=lambda index: max(self.all[index].avoid_until, now))
            node = self.all[self._turn]
            if node.avoid_until:  # one call finds out whether it is back
                node.avoid_until = now + policy.AVOID_MS / 1000
            return node
