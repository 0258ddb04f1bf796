# SPDX-License-Identifier: Apache-2.0
"""What shoppers and tills send. Nothing is retried, and each response is checked against the generated chain."""
import collections
import importlib
import itertools
import random
import threading
import time
import uuid
from collections.abc import Callable
from typing import Any

from chain_cluster import ChainCluster
from generate import VARIANTS, Location, read, sku_id
from lib.api import Stubs

DEADLINE_S = 30
CART_LINES, PAGE_ITEMS = 3, 24
FACETS = ("brand", "options.colour", "options.size")
CATEGORIES = ("Outdoor", "Sport")  # each has an eighth of the SKUs
EVENTS_SAMPLED = 20_000
EMPTY = "empty response"
Operation = Callable[[random.Random], object]


class Failed(Exception):
    """An error, or a response that is empty or wrong."""


def require(condition: object, fault: str) -> None:
    if not condition:
        raise Failed(fault)


def product_of(sku: str) -> int:
    return int(sku.removeprefix("sku-")) // VARIANTS


def point(location: Location) -> dict[str, int]:
    return {"latitude_e7": round(location.latitude * 1e7), "longitude_e7": round(location.longitude * 1e7)}


def now() -> dict[str, int]:
    seconds, nanos = divmod(time.time_ns(), 10**9)
    return {"seconds": seconds, "nanos": nanos}


def reason_of(error: Any) -> str:
    return str(dict(error.trailing_metadata() or ()).get("souk-reason", error.code().name))


class Shoppers:
    def __init__(self, cluster: ChainCluster) -> None:
        self.cluster, self.chain = cluster, cluster.chain
        self.nodes = [Stubs(cluster.context, address) for address in cluster.addresses]
        self.messages = {name: importlib.import_module(f"souk.v1.{name.lower()}_pb2")
                         for name in ("Event", "Hold", "Order", "Price", "Recommend", "Stock")}
        self.on_sale = range(self.chain.product_count)
        self.budget_ms = 0  # of recommendations; 0 leaves it to the deadline
        self.web = {each.id for each in self.chain.locations if "web" in each.channels}
        self.customers = sorted({row[1] for row in itertools.islice(read(self.chain.file("events")), EVENTS_SAMPLED)
                                 if row[1]})
        self.sales = itertools.cycle(list(read(self.chain.file("tills"))))
        self.sold_out = {(sku, location) for sku, location, units in self.chain.levels() if not units}
        self.lock = threading.Lock()
        self.sold: collections.Counter[tuple[str, str]] = collections.Counter()  # by SKU and location
        self.returned: collections.Counter[tuple[str, str]] = collections.Counter()
        self.seen: collections.Counter[str] = collections.Counter()

    def call(self, rng: random.Random, service: str, name: str, **fields: Any) -> Any:
        node, request = rng.choice(self.nodes), getattr(self.messages[service], f"{name}Request")(**fields)
        if hasattr(request, "request_id"):
            request.request_id, request.request_time.seconds = uuid.uuid4().hex, int(time.time())
        try:
            response = node.channel.unary_unary(f"/souk.v1.{service}Service/{name}")(
                request.SerializeToString(), timeout=DEADLINE_S)
        except node.grpc.RpcError as error:
            raise Failed(f"{name} {reason_of(error)}") from error
        return getattr(self.messages[service], f"{name}Response").FromString(response)

    def checkout(self, rng: random.Random) -> None:
        skus = sorted({sku_id(self.chain.wanted(rng, self.on_sale)) for _ in range(CART_LINES)})
        cart = {"lines": [{"sku_id": sku, "quantity": 1} for sku in skus], "channel": "web"}
        buyer = {"customer_id": rng.choice(self.customers)}
        quote = self.call(rng, "Price", "QuotePrices", for_hold=True, totals=True, **cart, **buyer)
        require(len(quote.prices) == len(skus) and quote.quote_token, "incomplete quote")
        hold = self.call(rng, "Hold", "CreateHold", quote_token=quote.quote_token, buyer=buyer,
                         near=point(rng.choice(self.chain.stores)), **cart).hold
        self.call(rng, "Hold", "CommitHold", hold_id=hold.hold_id)
        lines = self.call(rng, "Hold", "FulfilHold", hold_id=hold.hold_id).hold.lines
        require([(line.sku_id, line.shipped) for line in lines] == [(sku, 1) for sku in skus], "wrong shipment")
        require(all(line.location_id in self.web for line in lines), "shipped from outside the channel")
        with self.lock:
            self.sold.update((line.sku_id, line.location_id) for line in lines)
            self.seen.update(checkouts=1, discounted=int(any(price.promotion for price in quote.prices)))

    def till(self, rng: random.Random) -> None:
        """A sale has its time, so that it is recorded even if web orders have emptied the level."""
        sku, store, delta, _, till = next(self.sales)
        self.call(rng, "Stock", "AdjustStock", adjustment={
            "sku_id": sku, "location_id": store, "quantity": int(delta), "reason": "STOCK_REASON_SALE",
            "reference": till, "occurred_time": now()})
        with self.lock:
            self.sold[sku, store] -= int(delta)

    def report(self, rng: random.Random, number: str, reporter: str, version: int, **order: Any) -> Any:
        return self.call(rng, "Order", "RecordOrder", order={
            "source": "web", "order_number": number, "reporter": reporter, "version": version,
            "update_time": now(), **order}).order

    def web_order(self, rng: random.Random, sku: str, location: str) -> str:
        """The location hands a unit over, and the web shop then reports that too. Returns the order's number."""
        number = uuid.uuid4().hex
        line = {"sku_id": sku, "quantity": 1, "location_id": location}
        self.report(rng, number, "web", 1, lines=[line], buyer={"customer_id": rng.choice(self.customers)})
        with self.lock:
            self.sold[sku, location] += 1
        self.report(rng, number, location, 1, shipments=[{"id": "handover", "time": now(), **line}])
        hold = self.report(rng, number, "web", 2, lines=[{"shipped": 1, **line}])
        require([(each.location_id, each.shipped) for each in hold.lines] == [(location, 1)], "wrong shipment")
        return number

    def collection(self, rng: random.Random) -> None:
        """A shopper fetches a unit from a store whose tills sell that SKU."""
        sku, store, *_ = next(self.sales)
        self.web_order(rng, sku, store)

    def store_return(self, rng: random.Random) -> None:
        """A unit from a warehouse comes back at a till."""
        store = rng.choice(self.chain.stores)
        sku = sku_id(self.chain.wanted(rng, store.products))
        number = self.web_order(rng, sku, min(self.web - {each.id for each in self.chain.stores}))
        hold = self.report(rng, number, store.id, 1, returns=[
            {"id": "return", "time": now(), "sku_id": sku, "quantity": 1, "location_id": store.id}])
        require([(each.location_id, each.quantity) for each in hold.returns] == [(store.id, 1)], "wrong return")
        with self.lock:
            self.returned[sku, store.id] += 1

    def view(self, rng: random.Random) -> None:
        event = {"event_id": uuid.uuid4().hex, "customer_id": rng.choice(self.customers), "kind": "EVENT_KIND_VIEW",
                 "sku_id": sku_id(self.chain.wanted(rng, self.on_sale))}
        require(self.call(rng, "Event", "RecordEvents", events=[event]).stored == 1, "event not stored")

    def nearest(self, rng: random.Random) -> None:
        """Asks from a store that has the SKU in its range. Another location is right only if it is sold out there."""
        store = rng.choice(self.chain.stores)
        sku = sku_id(self.chain.wanted(rng, store.products))
        result = self.call(rng, "Stock", "CheckAvailability", lines=[{"sku_id": sku, "quantity": 1}],
                           near=point(store)).results[0]
        require(result.status.code == 0 and result.location_available > 0, EMPTY)
        require((result.location_id == store.id) == (result.distance_m == 0), "wrong distance")
        require(result.location_id == store.id or (sku, store.id) in self.sold_out or self.sold[sku, store.id],
                "not the nearest store")

    def recommend(self, rng: random.Random, **fields: Any) -> tuple[Any, list[int]]:
        """Returns the response and its products."""
        if self.budget_ms:
            fields["budget"] = {"soft": {"nanos": self.budget_ms * 10**6}}
        response = self.call(rng, "Recommend", "Recommend", count=PAGE_ITEMS, **fields)
        require(response.items, EMPTY)
        if response.degraded or response.coverage.fraction < 1:
            with self.lock:
                self.seen["partial"] += 1
        return response, [product_of(item.sku_id) for item in response.items]

    def query(self, rng: random.Random) -> str:
        """A kind of goods, such as "coffee beans"."""
        _, name, _, brand, *_ = self.chain.products[self.chain.wanted(rng, self.on_sale) // VARIANTS]
        return name.removeprefix(brand).partition(",")[0].strip().lower()

    def listing(self, rng: random.Random, **fields: Any) -> list[list[str]]:
        response, products = self.recommend(rng, placement="search", stock={"channel": "web"}, facets=FACETS, **fields)
        require(sum(bool(facet.values) for facet in response.facets) == len(FACETS), "missing facets")
        return [self.chain.products[product] for product in products]

    def search(self, rng: random.Random) -> None:
        query = self.query(rng)
        require(any(query in row[1].lower() for row in self.listing(rng, query=query)), "no name matches the query")

    def category(self, rng: random.Random) -> None:
        name = rng.choice(CATEGORIES)
        require(all(name in row[4].split("/") for row in self.listing(rng, filter=f"category = {name}")), "wrong category")

    def outlet(self, rng: random.Random) -> None:
        self.for_you(rng, self.chain.outlet)

    def for_you(self, rng: random.Random, store: Location | None = None) -> None:
        store = store or rng.choice(self.chain.stores)
        _, products = self.recommend(rng, placement="for-you", customer_id=rng.choice(self.customers),
                                     stock={"location_ids": [store.id]})
        require(set(products).issubset(store.products), "not in the store's range")

    def session(self, rng: random.Random) -> None:
        self.recommend(rng, placement="session", stock={"channel": "web"},
                       session_items=[sku_id(self.chain.wanted(rng, self.on_sale)) for _ in range(CART_LINES)])
