# SPDX-License-Identifier: Apache-2.0
"""Splits a SKU shard of levels and a customer shard of events, each on a fresh node."""
import contextlib
import functools
import itertools
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any

from lib import Case, Sample

TITLE = "souk shard split: time per 250,000 levels or events, and the slowest write meanwhile"
ROUNDS = 1
SIZES = 100_000, 1_000_000
SMOKE_SHARE = 50  # a run of one second takes so many times fewer rows
SKU_SHARD, CUSTOMER_SHARD = 1, 5
OTHER_CUSTOMERS = "abcd"  # enough to reach a shard on each loop


@contextlib.contextmanager
def probing(commands: list[list[Any]], took_ms: list[float]) -> Iterator[None]:
    """Repeats writes in turn. Their times include starting the program."""
    stop, codes = threading.Event(), []

    def repeat() -> None:
        for command in itertools.takewhile(lambda _: not stop.is_set(), itertools.cycle(commands)):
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
        raise RuntimeError(f"a write failed during the split: {commands}")


def measure(context: Any, node: tuple[Any, int], shard: int, rows: int,
            probes: tuple[list[str], list[list[str]]]) -> Sample:
    """`probes` are a write to the shard that is split, and writes to other shards."""
    process, port = node
    souk = [context.build / "bin" / "souk", "--address", f"127.0.0.1:{port}", "-o", "json", "--deadline", "300s"]
    own: list[float] = []
    other: list[float] = []
    with probing([[*souk, *probes[0]]], own), probing([[*souk, *words] for words in probes[1]], other):
        cpu_s, began = context.cpu_s([process.pid]), time.monotonic()
        context.run_json([*souk, "shard", "split", shard], timeout_s=330)
        took_s, cpu_s = time.monotonic() - began, context.cpu_s([process.pid]) - cpu_s
    process.terminate()
    process.wait(60)
    return Sample(took_s * 250_000 / rows, cpu_s * 1e6 / rows,
                  extra={"rows": rows, "slowest_own_range_ms": round(max(own)),
                         "slowest_other_range_ms": round(max(other))})


def split_levels(context: Any, size: int, seconds: float, locations: int) -> Sample:
    levels = size if seconds > 1 else size // SMOKE_SHARE
    node = context.node(context.folder / f"node-{len(context.processes)}",
                        ["--sku-shards", "1", "--sku-shard-max-bytes", "0", "--customer-shards", "2"])
    for location in range(locations):  # the seed makes each a new import
        context.run_json([context.build / "bin" / "souk-load", "--address", f"127.0.0.1:{node[1]}", "--setup",
                          "--location", f"shop-{location}", "--keys", levels // locations,
                          "--seed", location + 1, "--seconds", "0.1", "--warmup", "0"], timeout_s=900)
    last, _ = context.run_json([context.build / "bin" / "souk", "--address", f"127.0.0.1:{node[1]}", "-o", "json",
                                "stock", "list", "--location", f"shop-{locations - 1}", "--limit", 1])
    if not last.get("levels"):
        raise RuntimeError("the last location got no stock")
    return measure(context, node, SKU_SHARD, levels,
                   (["sku", "put", "probe", "--name", "probe"],
                    [["customer", "put", name] for name in OTHER_CUSTOMERS]))


def split_events(context: Any, size: int, seconds: float) -> Sample:
    events = size if seconds > 1 else size // SMOKE_SHARE
    program, store = context.build / "bin" / "souk", context.folder / f"store-{events}"
    if not store.exists():
        context.run_json([program, "-o", "json", "demo", "store", store, "--events", events])
    node = context.node(context.folder / f"node-{len(context.processes)}")
    context.run_json([program, "--address", f"127.0.0.1:{node[1]}", "-o", "json", "--deadline", "60s",
                      "import", "events", store / "events.csv"], timeout_s=900)
    return measure(context, node, CUSTOMER_SHARD, events,
                   (["customer", "put", "probe"], [["location", "put", "probe"]]))


def start(context: Any) -> list[Case]:
    kinds: dict[str, Callable[..., Sample]] = {
        "levels, 10 per SKU": functools.partial(split_levels, locations=10),
        "levels, 1 per SKU": functools.partial(split_levels, locations=1),
        "events": split_events}
    return [Case(f"{size:,} {rows}", "s/250k", functools.partial(split, context, size), bar="ours <= 1")
            for rows, split in kinds.items() for size in SIZES]
