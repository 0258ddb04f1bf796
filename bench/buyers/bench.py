# SPDX-License-Identifier: Apache-2.0
"""Server CPU of an order with and without a buyer, and of serving a customer with and without links.

One node serves a closed loop of unary calls. Only its CPU is counted, so the Python client limits
the rates but not the ratios. Both customers have the same events; one of them sent them under 50
visitor ids, which were then linked.
"""

import functools
import itertools
import json
import random
import sys
import time
import uuid
from collections.abc import Callable, Iterator
from typing import Any

from lib import Case, Peer, Sample, Unavailable
from lib.context import TOP, Context

TITLE = "server CPU that a buyer adds to an order, and that 50 links add to serving a customer"
SKUS = [f"sku-{number}" for number in range(2000)]
SHOPPERS = 5000
BACKGROUND_SESSIONS = 2000
LINKS, EVENTS_PER_LINK = 50, 10
IN_FLIGHT = 64
KINDS = ["VIEW"] * 6 + ["CLICK", "CART_ADD", "PURCHASE", "PURCHASE"]
PRICE = {"currency": "EUR", "units": 10}

sys.path.append(str(TOP / "bench" / "reads"))
try:
    import costly
except ImportError as error:
    MISSING = f"{error}; run deploy/install-deps"
else:
    MISSING = ""

Fields = dict[str, Any]


def session(seed: int, age_days: int, actor: Fields) -> Iterator[Fields]:
    start = int(time.time()) // 3600 * 3600 - age_days * 86400
    for step, sku in enumerate(random.Random(seed).sample(SKUS, EVENTS_PER_LINK)):
        yield {"event_id": uuid.uuid4().hex, "kind": "EVENT_KIND_" + KINDS[step], "sku_id": sku,
               "price": PRICE, "occurred_time": {"seconds": start + step}, **actor}


class Shop:
    """A node with a catalogue, stock and a promotion that depends on the shopper."""

    def __init__(self, context: Context, name: str) -> None:
        self.context = context
        process, port = context.node(context.folder / name)
        self.pid = process.pid
        admin = json.loads((context.folder / name / "ports.json").read_text())["admin"]
        self.client = costly.Client(f"127.0.0.1:{port}", f"127.0.0.1:{admin}", context.folder)
        self.chance = random.Random(1)
        self.load("location", iter([{"location_id": "main"}]))
        self.load("sku", ({"sku_id": sku, "price": PRICE} for sku in SKUS))
        self.load("stock", ({"sku_id": sku, "location_id": "main", "on_hand": 10**9} for sku in SKUS))
        promotion = {"name": "loyal", "percent": "5", "when": "customer.purchase_days > 1"}
        self.client.call("ApplyMerchandising", spec={"promotions": [promotion]})

    def load(self, kind: str, rows: Iterator[Fields]) -> None:
        costly.import_rows(self.client, kind, rows)

    def add_histories(self) -> None:
        self.load("event", itertools.chain.from_iterable(
            session(LINKS + number, 1 + number % 60, {"customer_id": f"other-{number % 500}"})
            for number in range(BACKGROUND_SESSIONS)))
        for number in range(LINKS):
            visitor = {"visitor_id": f"visitor-{number}"}
            for actor in {"customer_id": "alone"}, visitor:
                self.client.call("RecordEvents", events=list(session(number, LINKS - number, actor)))
            self.client.call("LinkIdentity", customer_id="linked", **visitor)
        if self.spend("linked") != self.spend("alone"):
            raise Unavailable("the two customers do not have the same history")

    def spend(self, customer: str) -> int:
        return int(self.client.call("GetInsights", customer_id=customer).insights.spend[0].total.units)

    def measure(self, batch: Callable[[], object], seconds: float) -> Sample:
        batch()
        cpu_s, start, count = self.context.cpu_s([self.pid]), time.monotonic(), 0
        while time.monotonic() - start < seconds:
            batch()
            count += IN_FLIGHT
        elapsed = time.monotonic() - start
        return Sample(count / elapsed, (self.context.cpu_s([self.pid]) - cpu_s) / count * 1e6)

    def orders(self, line_count: int, *, named: bool) -> None:
        carts = [[{"sku_id": sku, "quantity": 1} for sku in self.chance.sample(SKUS, line_count)]
                 for _ in range(IN_FLIGHT)]
        commits: list[Fields] = [{"hold_id": each.hold.hold_id}
                   for each in self.client.call_all("CreateHold", [{"lines": cart} for cart in carts])]
        for commit in commits if named else []:
            commit["buyer"] = {"customer_id": f"shopper-{self.chance.randrange(SHOPPERS)}"}
        self.client.call_all("CommitHold", commits)


def start(context: Context) -> list[Case]:
    if MISSING:
        raise Unavailable(MISSING)
    checkout, store = Shop(context, "checkout"), Shop(context, "store")
    store.add_histories()

    def ordering(line_count: int, *, named: bool) -> Callable[[float], Sample]:
        return functools.partial(checkout.measure, lambda: checkout.orders(line_count, named=named))

    def serving(name: str, fields: Fields, customer: str) -> Callable[[float], Sample]:
        requests = [{"customer_id": customer, **fields}] * IN_FLIGHT
        return functools.partial(store.measure, lambda: store.client.call_all(name, requests))

    reads: dict[str, Fields] = {
        "Recommend": {}, "QuotePrices": {"lines": [{"sku_id": SKUS[0]}]}, "GetInsights": {}}
    return [
        *(Case(f"hold and commit of {name} with a buyer", "order/s", ordering(count, named=True),
               peers=[Peer("without", ordering(count, named=False), bar="cpu_ratio <= 1.25")])
          for name, count in (("one line", 1), ("three lines", 3))),
        *(Case(f"{name} with {LINKS} links", "call/s", serving(name, fields, "linked"),
               peers=[Peer("no links", serving(name, fields, "alone"), bar="cpu_ratio <= 1.2")])
          for name, fields in reads.items()),
    ]
