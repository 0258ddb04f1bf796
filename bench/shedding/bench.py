# SPDX-License-Identifier: Apache-2.0
"""`for-you` for the customers of Online Retail at three times capacity, on one node and on three.

Capacity is the rate of a closed loop that never queues. A personal response is one with full coverage.
"""
import csv
import functools
import itertools
import lzma
import os
import pathlib
import sys
from typing import Any

from lib import Case, Peer, Sample, Unavailable, threads
from lib.context import TOP, Context

sys.path.append(str(TOP / "bench" / "cluster"))
import souk_cluster

TITLE = "for-you at three times capacity, beside the same nodes at capacity"
DATA = "online_retail/online_retail.csv.xz"
SMOKE_ROWS = 5000
BUDGET_MS = 100
CLOSED_CLIENTS, OPEN_CLIENTS = 4, 2000
BAR = f"ratio >= 0.7 and empty <= 0 and p99_us <= {BUDGET_MS * 1000}"


class Shop:
    def __init__(self, context: Context, processes: list[Any], addresses: list[str]) -> None:
        self.context, self.processes, self.address = context, processes, ",".join(addresses)
        context.run_json([context.build / "bin" / "souk", "--address", self.address, "-o", "json", "import",
                          "online-retail", context.folder / "invoices.csv",
                          "--rejects", context.folder / f"rejects-{len(addresses)}.csv"], timeout_s=1800)
        threads.await_quiet(context, processes)
        self.at_capacity(context.seconds)  # fills the caches
        self.capacity = self.at_capacity(context.seconds).value

    def sample(self, seconds: float, *options: object) -> Sample:
        servers = [word for process in self.processes for word in ("--server", process.pid)]
        seen, _ = self.context.run_json(
            [self.context.build / "bin" / "souk-load", "--address", self.address, "--mix", "recommend",
             "--placement", "for-you", "--count", 10, "--as-customers", "--sessions", self.context.folder / "customers",
             "--budget-ms", BUDGET_MS, "--seconds", seconds, "--warmup", min(1, seconds / 4), *servers, *options])
        counts = seen["kinds"]["recommend"]
        personal = max(seen["ops"] - counts["partial"], 1)
        return Sample(personal / seconds, seen["server_cpu_s"] * 1e6 / personal, seen["p50_us"], seen["p90_us"],
                      seen["p99_us"], {"empty": counts["empty"], "failed": seen["failed"],
                                       "flagged_per_s": round(counts["partial"] / seconds)})

    def at_capacity(self, seconds: float) -> Sample:
        return self.sample(seconds, "--clients", CLOSED_CLIENTS * len(self.processes))

    def overloaded(self, seconds: float) -> Sample:
        return self.sample(seconds, "--rate", 3 * self.capacity, "--clients", OPEN_CLIENTS)


def without_data(source: pathlib.Path, _seconds: float) -> Sample:
    raise Unavailable(f"{source} is missing; SOUK_DATA names the data directory")


def start(context: Context) -> list[Case]:
    source = pathlib.Path(os.environ.get("SOUK_DATA") or TOP / ".." / "shared" / "data") / DATA
    if not source.exists():
        return [Case("one node", "personal/s", functools.partial(without_data, source), optional=True)]
    with lzma.open(source, "rt", encoding="latin-1") as file:
        lines = list(itertools.islice(file, SMOKE_ROWS if context.seconds < 2 else None))
    (context.folder / "invoices.csv").write_text("".join(lines), encoding="latin-1")
    customers = {row["CustomerID"].partition(".")[0] for row in csv.DictReader(lines)} - {""}
    (context.folder / "customers").write_text("".join(f"{customer}\n" for customer in sorted(customers)))
    process, port = context.node(context.folder / "alone")
    cluster = souk_cluster.Cluster(context, 0, "--customer-shards", 4)
    shops = {"one node": Shop(context, [process], [f"127.0.0.1:{port}"]),
             "three nodes": Shop(context, cluster.processes, cluster.addresses)}
    return [Case(name, "personal/s", shop.overloaded, [Peer("at capacity", shop.at_capacity, bar=BAR)])
            for name, shop in shops.items()]
