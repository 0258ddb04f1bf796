# SPDX-License-Identifier: Apache-2.0
"""Recommendations of a node with the smallest memory budget after a crawl, beside an unlimited node.

Both import UCI Online Retail up to its test period. Then a crawler sends visitors that view two random
SKUs each. Recall is that of `for-you` for each customer's next invoice, as in bench/quality. A session
response counts if it has a neighbour of one of the visitor's own clicks.
"""

import argparse
import functools
import json
import os
import pathlib
import random
import sys
import time
from collections.abc import Callable

from lib import Case, Peer, Sample, Unavailable
from lib.context import TOP, Context

TITLE = "recall and sessions under 256 MiB after 1,000,000 visitors, beside an unlimited node"
ROUNDS = 1
DATA = "online_retail/online_retail.csv.xz"
SMALL_BYTES, LARGE_BYTES = 256 << 20, 8 << 30
VISITORS, SMOKE_VISITORS = 1_000_000, 2000
SMOKE_FROM = "2010-12-10"  # the end of the history for --seconds below 2
BATCH_VISITORS = 500
TIMEOUT_S = 1800
SESSION_NEIGHBOURS = 1

sys.path += [str(TOP / "bench" / "reads"), str(TOP / "bench" / "quality")]
try:
    import costly
    import invoices
    import split
except ImportError as error:
    MISSING = f"{error}; run deploy/install-deps"
else:
    MISSING = ""


def arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--visitors", type=int, help=f"of the crawler ({VISITORS:,})")


class Shop:
    def __init__(self, context: Context, name: str, budget_bytes: int, history: pathlib.Path) -> None:
        self.context = context
        folder = context.folder / name
        self.process, port = context.node(folder, ["--memory-budget-bytes", str(budget_bytes)])
        self.address = f"127.0.0.1:{port}"
        admin = json.loads((folder / "ports.json").read_text())["admin"]
        self.client = costly.Client(self.address, f"127.0.0.1:{admin}", context.folder)
        context.run_json([context.build / "bin" / "souk", "--address", self.address, "-o", "json",
                          "import", "online-retail", history, "--rejects", folder / "rejects.csv"],
                         timeout_s=TIMEOUT_S)

    def recall(self, questions: pathlib.Path, _seconds: float) -> Sample:
        found, _ = self.context.run_json(
            [self.context.build / "bin" / "bench_evaluate", "--address", self.address,
             "--placement", "for-you", "--count", "10", "--window", "4", questions],
            timeout_s=TIMEOUT_S)
        metrics = self.client.metrics()
        return Sample(found["recall"], extra={
            "evicted": metrics["souk_evidence_evicted_total"],
            "evicted_buyers": metrics["souk_evidence_evicted_buyers_total"]})

    def sessions(self, clicks: dict[str, list[str]], _seconds: float) -> Sample:
        def follows(visitor: str) -> bool:
            response = self.client.call("Recommend", visitor_id=visitor, placement="session", count=10)
            return any(reason.kind == SESSION_NEIGHBOURS and reason.related_sku_id in clicks[visitor]
                       for item in response.items for reason in item.reasons)

        return Sample(sum(map(follows, clicks)) / len(clicks))

    def peak_mib(self, _seconds: float) -> Sample:
        status = pathlib.Path(f"/proc/{self.process.pid}/status").read_text()
        return Sample(int(status.split("VmHWM:")[1].split()[0]) / 1024)


def crawl(shops: list[Shop], skus: list[str], count: int) -> dict[str, list[str]]:
    """Returns the clicks of the newest visitors."""
    chance = random.Random(1)
    clicks: dict[str, list[str]] = {}
    for first in range(0, count, BATCH_VISITORS):
        clicks = {f"crawler-{number}": chance.sample(skus, 2)
                  for number in range(first, min(first + BATCH_VISITORS, count))}
        request = shops[0].client.pack("RecordEvents", {"events": [
            {"event_id": f"e{step}", "visitor_id": visitor, "kind": "EVENT_KIND_VIEW", "sku_id": sku}
            for visitor, viewed in clicks.items() for step, sku in enumerate(viewed)]})
        for shop in shops:
            record(shop, request, 2 * len(clicks))
    return clicks


def record(shop: Shop, request: bytes, count: int) -> None:
    for _ in range(TIMEOUT_S):
        response = shop.client.insist("RecordEvents", [request])[0]
        if response.stored + response.duplicates == count:
            return
        time.sleep(0.05)
    raise Unavailable(f"the node keeps refusing events: {response.failures[0]}")


def start(context: Context) -> list[Case]:
    source = pathlib.Path(os.environ.get("SOUK_DATA") or context.source / ".." / "shared" / "data") / DATA
    if MISSING or not source.exists():
        why = MISSING or f"no {DATA} in the data folder (SOUK_DATA names it)"
        return [Case("for-you recall@10", "recall", functools.partial(unavailable, why), optional=True)]
    smoke = context.seconds < 2
    history, questions = context.folder / "history.csv", context.folder / "questions.tsv"
    asked, trained = invoices.write_head(source, history, SMOKE_FROM if smoke else invoices.TEST_FROM)
    split.write_questions(asked, questions)
    small, large = Shop(context, "small", SMALL_BYTES, history), Shop(context, "large", LARGE_BYTES, history)
    context.say(f"recall before the crawl: {small.recall(questions, 0).value:.4f}")
    count = context.options.visitors or (SMOKE_VISITORS if smoke else VISITORS)
    newest = crawl([small, large], sorted({item for _, items in trained for item in items}), count)

    def case(name: str, unit: str, run: Callable[[Shop, float], Sample], bar: str) -> Case:
        return Case(f"{name} after {count:,} visitors", unit, functools.partial(run, small),
                    peers=[Peer("unlimited", functools.partial(run, large), bar=bar)])

    return [case("sessions of the newest", "share", lambda shop, s: shop.sessions(newest, s), "ratio >= 0.99"),
            case("for-you recall@10", "recall", lambda shop, s: shop.recall(questions, s), "ratio >= 0.9"),
            case("peak memory", "MiB", Shop.peak_mib, f"ours <= {SMALL_BYTES >> 20}")]


def unavailable(why: str, _seconds: float) -> Sample:
    raise Unavailable(why)
