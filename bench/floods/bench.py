# SPDX-License-Identifier: Apache-2.0
"""A steady checkout on three nodes of 256 MiB, beside each kind of flood in turn.

The shopper never retries. She holds three SKUs, then releases every fourth hold, and commits and ships
the others. The floods follow each other on one cluster, so each meets what the earlier ones left.
"""
import collections
import concurrent.futures
import functools
import pathlib
import random
import re
import sys
import time
from collections.abc import Callable

from lib import Case, Sample
from lib.api import Stubs
from lib.context import TOP, Context

sys.path.append(str(TOP / "bench" / "cluster"))
import souk_cluster

TITLE = "checkout on three nodes of 256 MiB, beside floods of feeds, events, consent, reads and holds"
ROUNDS = 1
BUDGET_MIB = 256
SKUS, SMOKE_SKUS = 100_000, 1000
CHECKOUTS_PER_S = 20
CONSENTS_IN_FLIGHT = 200
Flood = Callable[[float], float]  # returns the operations per second that were accepted


class SmallCluster(souk_cluster.Cluster):
    def add(self, *options: object) -> None:
        super().add("--memory-budget-bytes", BUDGET_MIB << 20, *options)

    def peak_mib(self) -> int:
        texts = (pathlib.Path(f"/proc/{process.pid}/status").read_text() for process in self.processes)
        return max(int(re.findall(r"VmHWM:\s*(\d+)", text)[0]) for text in texts) >> 10


class Shop:
    def __init__(self, context: Context) -> None:
        self.context = context
        self.cluster = SmallCluster(context, SMOKE_SKUS if context.seconds < 2 else SKUS)
        self.nodes = [Stubs(context, address) for address in self.cluster.addresses]
        self.random = random.Random(1)

    def checkout(self, number: int) -> str:
        """The method that failed and its reason, or an empty string."""
        node, method = self.nodes[number % len(self.nodes)], "CreateHold"
        lines = [{"sku_id": f"sku-{key:06}", "quantity": 1} for key in self.random.sample(range(self.cluster.keys), 3)]
        try:
            hold = node.write("HoldService.CreateHold", lines=lines, owner=f"cart-{number}",
                              buyer={"customer_id": f"buyer-{number}"}).result().hold
            for method in ("CommitHold", "FulfilHold") if number % 4 else ("ReleaseHold",):
                node.write(f"HoldService.{method}", hold_id=hold.hold_id).result()
        except node.grpc.RpcError as error:
            return f"{method} {dict(error.trailing_metadata() or ()).get('souk-reason', error.code().name)}"
        return ""

    def beside(self, flood: Flood, seconds: float) -> Sample:
        def timed(number: int, due: float) -> tuple[str, float]:
            return self.checkout(number), time.monotonic() - due

        with concurrent.futures.ThreadPoolExecutor(64) as pool:
            flooding, started, checkouts = pool.submit(flood, seconds), time.monotonic(), []
            for number in range(int(seconds * CHECKOUTS_PER_S)):
                due = started + number / CHECKOUTS_PER_S
                time.sleep(max(0, due - time.monotonic()))
                checkouts.append(pool.submit(timed, number, due))
        failed = collections.Counter(each.result()[0] for each in checkouts if each.result()[0])
        took_us = sorted(each.result()[1] * 1e6 for each in checkouts)
        holds_refused = sum(count for what, count in failed.items() if what.startswith("CreateHold"))
        if failed:
            self.context.say(f"failed: {dict(failed)}")
        p50, p90, p99 = (took_us[len(took_us) * percent // 100] for percent in (50, 90, 99))
        return Sample((len(checkouts) - failed.total()) / seconds, None, p50, p90, p99,
                      {"endings_failed": failed.total() - holds_refused, "holds_refused": holds_refused,
                       "peak_mib": self.cluster.peak_mib(), "flood_per_s": round(flooding.result())})

    def load(self, *options: object) -> Flood:
        return lambda seconds: sum(each["ops_per_s"] for each in self.cluster.on_all("souk-load", seconds, *options))

    def stream(self, seconds: float) -> float:
        seen = self.cluster.on_all("bench_stock", seconds, "--source", "warehouse-{}".format, "--kind", "delta",
                                   "--batch", 1000)
        return float(sum(each["updates_per_s"] for each in seen))

    def consents(self, seconds: float) -> float:
        node, end, done = Stubs(self.context, self.cluster.addresses[0]), time.monotonic() + seconds, 0
        while time.monotonic() < end:
            calls = [node.write("PersonaService.SetVisitorConsent", visitor_id=f"v{self.random.getrandbits(64)}",
                                personalization_withdrawn=True) for _ in range(CONSENTS_IN_FLIGHT)]
            done += sum(call.exception() is None for call in calls)
        return done / seconds


def no_flood(_seconds: float) -> float:
    return 0


def start(context: Context) -> list[Case]:
    shop = Shop(context)
    bar = f"endings_failed <= 0 and peak_mib <= {BUDGET_MIB}"
    floods: dict[str, Flood] = {
        "no flood": no_flood,
        "keyed stock batches": shop.load("--mix", "adjust", "--batch", 1000, "--clients", 4),
        "stock streams": shop.stream,
        "events": shop.load("--mix", "event", "--batch", 500, "--clients", 8),
        "consent changes": shop.consents,
        "recommendations": shop.load("--mix", "recommend", "--clients", 512),
        "batch reads": shop.load("--mix", "read", "--batch", 100, "--clients", 64),
    }
    cases = [Case(name, "checkouts/s", functools.partial(shop.beside, flood), bar=f"{bar} and holds_refused <= 0")
             for name, flood in floods.items()]
    holds = shop.load("--mix", "reserve", "--batch", 100, "--clients", 8)
    return [*cases, Case("abandoned holds", "checkouts/s", functools.partial(shop.beside, holds), bar=bar)]
