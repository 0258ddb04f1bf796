# SPDX-License-Identifier: Apache-2.0
"""Splits the customer shard of a fresh node that holds the events of `souk demo store`."""
import contextlib
import functools
import subprocess
import threading
import time
from collections.abc import Iterator
from typing import Any

from lib import Case, Sample

TITLE = "souk shard split: time per 250,000 events, and the slowest write meanwhile"
ROUNDS = 1
SIZES = 100_000, 1_000_000
SMOKE_SHARE = 50  # a run of one second takes so much fewer events
CUSTOMER_SHARD = 5


@contextlib.contextmanager
def probing(command: list[Any], took_ms: list[float]) -> Iterator[None]:
    """Repeats a write. Its time includes starting the program."""
    stop, codes = threading.Event(), []

    def repeat() -> None:
        while not stop.is_set():
            began = time.monotonic()
            codes.append(subprocess.run(command, capture_output=True, check=False).returncode)
            took_ms.append((time.monotonic() - began) * 1000)

    thread = threading.Thread(target=repeat)
    thread.start()
    try:
        yield
    finally:
        stop.set()
        thread.join()
    if any(codes):
        raise RuntimeError(f"a write failed during the split: {command}")


def split(context: Any, size: int, seconds: float) -> Sample:
    events = size if seconds > 1 else size // SMOKE_SHARE
    program, store = context.build / "bin" / "souk", context.folder / f"store-{events}"
    if not store.exists():
        context.run_json([program, "-o", "json", "demo", "store", store, "--events", events])
    process, port = context.node(context.folder / f"node-{len(context.processes)}")
    souk = [program, "--address", f"127.0.0.1:{port}", "-o", "json", "--deadline", "60s"]
    context.run_json([*souk, "import", "events", store / "events.csv"], timeout_s=900)
    own: list[float] = []
    other: list[float] = []
    with probing([*souk, "customer", "put", "probe"], own), \
            probing([*souk, "location", "put", "probe"], other):
        cpu_s, began = context.cpu_s([process.pid]), time.monotonic()
        context.run_json([*souk, "shard", "split", CUSTOMER_SHARD])
        took_s, cpu_s = time.monotonic() - began, context.cpu_s([process.pid]) - cpu_s
    process.terminate()
    process.wait(60)
    return Sample(took_s * 250_000 / events, cpu_s * 1e6 / events,
                  extra={"events": events, "slowest_own_range_ms": round(max(own)),
                         "slowest_other_range_ms": round(max(other))})


def start(context: Any) -> list[Case]:
    return [Case(f"{size:,} events", "s/250k", functools.partial(split, context, size), bar="ours <= 1")
            for size in SIZES]
