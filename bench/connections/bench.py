# SPDX-License-Identifier: Apache-2.0
"""The CPU time that a node needs when 10,000 idle connections close at once."""
import contextlib
import os
import resource
import socket
import time
from collections.abc import Callable

from lib import Case, Sample, Unavailable
from lib.context import Context

TITLE = "closing 10,000 idle connections"
CONNECTIONS = 10_000
SPARE_FILES = 500
FILES_TOLERANCE = 10  # the node also opens and closes files of its own
WAIT_S = 60


def wait_until(what: str, reached: Callable[[], bool]) -> None:
    deadline = time.monotonic() + WAIT_S
    while not reached():
        if time.monotonic() > deadline:
            raise Unavailable(f"the node did not {what} within {WAIT_S} s")
        time.sleep(0.05)


def start(context: Context) -> list[Case]:
    limit = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (limit, limit))
    count = min(CONNECTIONS, limit - SPARE_FILES)
    process, port = context.node(context.folder / "node")

    def files() -> int:
        return len(os.listdir(f"/proc/{process.pid}/fd"))

    def close_all(_seconds: float) -> Sample:
        idle = files()
        with contextlib.ExitStack() as connections:
            for _ in range(count):
                connections.enter_context(socket.create_connection(("127.0.0.1", port), WAIT_S))
            wait_until("accept the connections", lambda: files() >= idle + count - FILES_TOLERANCE)
            before = context.cpu_s([process.pid])
        wait_until("close the connections", lambda: files() <= idle + FILES_TOLERANCE)
        cpu_s = context.cpu_s([process.pid]) - before
        return Sample(cpu_s, cpu_s * 1e6 / count)

    return [Case(name=f"close {count:,}", unit="CPU s", ours=close_all, bar="ours <= 3")]
