# SPDX-License-Identifier: Apache-2.0
"""A shop that is close to the limits in every direction, and the costliest request of each read RPC.

`fill` and READS fit into the smallest memory budget, and tests/integration/read_memory.py uses them
too. `enlarge` and LARGE_READS add the reads that grow with the data.
"""

import dataclasses
import importlib
import itertools
import pathlib
import random
import subprocess
import sys
import time
import urllib.request
import uuid
from collections.abc import Iterable, Iterator
from typing import Any

import grpc

Fields = dict[str, Any]

PLAIN = [f"plain-{number}" for number in range(20_000)]
WIDE = [f"wide-{number}" for number in range(1000)]  # 64 attributes each
LONG = [f"long-{number}" for number in range(500)]  # the longest names
LOCATIONS = [f"location-{number}" for number in range(1000)]
PRODUCTS = [f"product-{number}" for number in range(40)]
ALIKE = [f"alike-{number}" for number in range(5000)]  # as many as content_reach
UBIQUITOUS = PLAIN[-200:]  # have a level at every location
BUSY = PLAIN[0]  # has a level at every location, and a movement in every large log entry
TIMEOUT_S = 60


class Client:
    """Plain gRPC calls. Responses stay bytes until they are parsed."""

    def __init__(self, address: str, admin_address: str, stubs: pathlib.Path) -> None:
        proto = pathlib.Path(__file__).resolve().parents[2] / "proto"
        files = sorted(proto.glob("souk/v1/*.proto"))
        subprocess.run(["protoc", "-I", proto, f"--python_out={stubs}", *files], check=True)
        sys.path.insert(0, str(stubs))
        modules = [importlib.import_module(f"souk.v1.{file.stem}_pb2") for file in files]
        self.methods = {
            method.name: (module, method)
            for module in modules
            for service in module.DESCRIPTOR.services_by_name.values()
            for method in service.methods
        }
        self.admin_address = admin_address
        self.address = address
        self.channel = self.connect()

    def connect(self, *options: tuple[str, int]) -> Any:
        own = [("grpc.max_receive_message_length", -1), ("grpc.use_local_subchannel_pool", 1)]
        return grpc.insecure_channel(self.address, [*own, *options])

    def pack(self, name: str, fields: Fields) -> bytes:
        module, method = self.methods[name]
        if "request_time" in method.input_type.fields_by_name:
            fields = {**once(), **fields}
        return bytes(getattr(module, method.input_type.name)(**fields).SerializeToString())

    def parse(self, name: str, response: bytes) -> Any:
        module, method = self.methods[name]
        return getattr(module, method.output_type.name).FromString(response)

    def start(self, name: str, requests: Iterable[bytes], channel: Any = None) -> Any:
        """An iterator over the responses of any kind of RPC. It does not retry."""
        service = self.methods[name][1].containing_service.full_name
        stub = (channel or self.channel).stream_stream(f"/{service}/{name}")
        return stub(iter(requests), timeout=TIMEOUT_S)

    def call(self, name: str, /, **fields: Any) -> Any:
        return self.insist(name, [self.pack(name, fields)])[0]

    def call_all(self, name: str, requests: list[Fields]) -> list[Any]:
        """Unary calls, all at once."""
        service = self.methods[name][1].containing_service.full_name
        stub = self.channel.unary_unary(f"/{service}/{name}")
        packed = [self.pack(name, each) for each in requests]
        futures = [stub.future(each, timeout=TIMEOUT_S) for each in packed]
        return [self.parse(name, each.result()) for each in futures]

    def insist(self, name: str, requests: list[bytes]) -> list[Any]:
        """Retries while the node is overloaded."""
        for _ in range(TIMEOUT_S * 10):
            try:
                return [self.parse(name, response) for response in self.start(name, requests)]
            except grpc.RpcError as error:
                if ("souk-reason", "OVERLOADED") not in (error.trailing_metadata() or ()):
                    raise
            time.sleep(0.1)
        raise TimeoutError(f"{name} stays overloaded")

    def metrics(self) -> dict[str, float]:
        with urllib.request.urlopen(f"http://{self.admin_address}/metrics") as page:
            lines = [line.rpartition(" ") for line in page.read().decode().splitlines()]
        return {name: float(value) for name, _, value in lines if name.startswith("souk_")}


def once() -> Fields:
    return {"request_id": uuid.uuid4().hex, "request_time": {"seconds": int(time.time())}}


def searches(field: str, size: int, salt: int, *, matches: bool = False) -> str:
    """A condition of about `size` bytes. Each substring almost occurs all over a text of a's."""
    tests = [f"{field}:aa{salt}x{number}" for number in range(size // (len(field) + 13) - 1)]
    return " OR ".join([*tests, f"{field}:{'aa' if matches else 'zz'}"])


# --- The shop ---------------------------------------------------------------------------------


def skus() -> Iterator[Fields]:
    price = {"currency": "EUR", "units": 10}
    for number, sku in enumerate(PLAIN):
        about = f"a thing of kind {number % 97} " + ("word" if number % 50 == 49 else "ware")
        attributes = [{"name": "about", "text": about}]
        yield {"sku_id": sku, "brand": f"b{number % 60}", "price": price, "attributes": attributes}
    for number, sku in enumerate(WIDE):
        attributes = [{"name": f"a{at}", "text": f"{number % (at + 2):024}"} for at in range(64)]
        yield {"sku_id": sku, "brand": "wide", "price": price, "attributes": attributes}
    for sku in LONG:
        attributes = [{"name": "about", "text": "a" * 400}]
        yield {"sku_id": sku, "name": "a" * 4096, "price": price, "attributes": attributes}


def levels() -> Iterator[Fields]:
    def level(sku: str, location: str, on_hand: int = 1_000_000) -> Fields:
        return {"sku_id": sku, "location_id": location, "on_hand": on_hand}

    yield from (level(sku, LOCATIONS[0]) for sku in PLAIN + LONG)
    yield from (level(sku, location) for sku in WIDE for location in LOCATIONS[:20])
    yield from (level(BUSY, location) for location in LOCATIONS[1:])
    for turn in range(100):
        yield from (level(sku, LOCATIONS[0], 1_000_001 + turn) for sku in PLAIN[:1000])


def events() -> Iterator[Fields]:
    rng, now = random.Random(1), int(time.time())
    baskets = [(f"buyer-{number}", rng.sample(PLAIN[:5000], 10)) for number in range(2000)]
    baskets += [(f"reader-{number}", rng.sample(LONG, 100)) for number in range(50)]
    baskets += [("picky", LONG[:5]), ("regular", rng.choices(PLAIN[:2000], k=20_000))]
    for customer, basket in baskets:
        for number, sku in enumerate(basket):
            yield {
                "event_id": f"{customer}/{number}",
                "customer_id": customer,
                "sku_id": sku,
                "kind": "EVENT_KIND_PURCHASE",
                "quantity": 1,
                "price": {"currency": "EUR", "units": 10},
                "occurred_time": {"seconds": now - 3600 - 60 * (len(basket) - number)},
            }


def import_rows(client: Client, kind: str, records: Iterator[Fields], name: str = "") -> None:
    opening = client.pack("ImportRows", {"open": {"import_id": kind + name}})
    rows = ({"line": line, kind: record} for line, record in enumerate(records, 1))
    while batch := list(itertools.islice(rows, 250 if kind == "sku" else 1000)):
        message = client.pack("ImportRows", {"batch": {"rows": batch}})
        for response in client.insist("ImportRows", [opening, message]):
            if failures := response.ack.failures:
                raise ValueError(f"the import of {kind} rows failed: {failures[0]}")


def hold_lines(count: int) -> list[Fields]:
    return [{"sku_id": sku, "location_id": LOCATIONS[0], "quantity": 1} for sku in WIDE[:count]]


def fill(client: Client) -> None:
    address = "a" * 2000
    import_rows(client, "location", ({"location_id": id, "address": address} for id in LOCATIONS))
    import_rows(client, "sku", skus())
    import_rows(client, "stock", levels())
    import_rows(client, "event", events())
    axes = [{"name": f"x{at}", "values": [f"{n:08}" for n in range(1000)]} for at in range(8)]
    for product in PRODUCTS:
        client.call("UpsertProduct", product={"product_id": product, "axes": axes})
    attributes = [{"name": f"a{at}", "text": "a" * 4096} for at in range(64)]
    for customer in ["picky", "regular", *(f"reader-{number}" for number in range(20))]:
        client.call("UpsertCustomer", customer={"customer_id": customer, "attributes": attributes})
    for number in range(32):
        preference = {"name": f"p{number}", "filter": searches("attributes.about", 1024, number)}
        preference["effect"] = f"PREFERENCE_EFFECT_{'NEVER' if number % 4 == 0 else 'PREFER'}"
        client.call("SetPreference", customer_id="picky", preference=preference)
    for _ in range(60):
        client.call("CreateHold", owner="bulk", lines=hold_lines(200), ttl={"seconds": 3600})


def deliveries() -> Iterator[Fields]:
    now = int(time.time())
    for sku, day in itertools.product(UBIQUITOUS, range(1, 257)):
        level = {"sku_id": sku, "location_id": LOCATIONS[0]}
        due = {"seconds": now + day * 86400}
        yield {**level, "reference": f"po-{day}", "quantity": 1, "expected_time": due}


def enlarge(client: Client) -> None:
    def alike(number: int) -> Fields:
        rare = [{"name": f"r{at}", "text": f"{at}-{number}"} for at in range(60)]
        return {"sku_id": ALIKE[number], "brand": "alike", "attributes": rare}

    def bought(customer: int, sku: str) -> Fields:
        event = {"event_id": sku, "customer_id": f"fan-{customer}", "sku_id": sku}
        return {**event, "kind": "EVENT_KIND_PURCHASE", "quantity": 1}

    stocked = [*itertools.product(UBIQUITOUS, LOCATIONS), *((sku, LOCATIONS[0]) for sku in ALIKE)]
    stock = ({"sku_id": sku, "location_id": location, "on_hand": 5} for sku, location in stocked)
    purchases = (bought(fan, sku) for fan in range(4000) for sku in UBIQUITOUS[fan % 2 : 40 : 2])
    import_rows(client, "sku", map(alike, range(len(ALIKE))), "more")
    import_rows(client, "stock", stock, "more")
    import_rows(client, "event", purchases, "more")
    import_rows(client, "delivery", deliveries())
    for _ in range(500):
        hold = client.call("CreateHold", owner="orders", lines=hold_lines(200)).hold
        client.call("CommitHold", hold_id=hold.hold_id)
    consent = {"marketing_granted": True}
    regular = {"customer_id": "regular", "consent": consent}
    client.call("UpsertCustomer", customer=regular, update_mask={"paths": ["consent"]})


# --- The requests -----------------------------------------------------------------------------

DOCUMENTS: dict[str, Fields] = {
    "none": {},
    "substring rules": {
        "rules": [
            {"name": f"r{n}", "items": searches(field, 480, n), "boost": 2}
            for n, field in enumerate(["name", *["attributes.about"] * 4] * 200)
        ]
    },
    "matching rules": {
        "rules": [
            {"name": f"r{n}", "items": "price > 1", **({"pin": 1 + n} if n < 100 else {"boost": 2})}
            for n in range(1000)
        ]
    },
    "promotions": {
        "promotions": [
            {"name": f"p{n}", "items": searches("name", 2048, n, matches=True), "percent": "5"}
            for n in range(64)
        ]
    },
    "triggers": {"triggers": {"replenishment_purchases": 2, "scan_duration": {"nanos": 10**8}}},
    "segments": {
        "segments": [
            {"name": f"s{n}", "when": searches("customer.attributes.a63", 1800, n)}
            for n in range(255)
        ]
        + [{"name": "regular", "when": "customer.purchase_days > 1"}],
        "rules": [{"name": "r", "segments": ["s0"], "items": "price > 1", "boost": 2}],
    },
}


@dataclasses.dataclass
class Read:
    method: str
    case: str
    fields: Fields
    document: str = "none"
    messages: int | None = None  # that are read of a stream that does not end

    def __str__(self) -> str:
        return f"{self.method}, {self.case}"


PAGE = {"page_size": 1000}
FILTERED = {"customer_id": "buyer-1", "filter": 'attributes.about:"word"'}
SIMILAR = {"placement": "also-bought", "seeds": LONG[:5]}
PICKY = {"customer_id": "picky"}
EVERYWHERE = {"location_ids": LOCATIONS[::-1]}

READS = [
    Read("Recommend", "a filter that scans", FILTERED),
    Read("Recommend", "the longest filter", {**SIMILAR, "filter": searches("name", 2048, 0)}),
    Read("Recommend", "200 items", {"customer_id": "regular", "count": 200, "stock": EVERYWHERE}),
    Read("Recommend", "similar", {"placement": "similar", "seeds": WIDE[:20], "count": 200}),
    Read("Recommend", "a search of 32 words", {"query": "thingg wared " + " ".join(map(str, range(10, 40)))}),
    Read("Recommend", "the last page, 10 facets",
         {"offset": 10000, "count": 200, "sort": "price", "facets": ["about", *(f"a{n}" for n in range(55, 64))]}),
    Read("ExplainAnswer", "200 long names", {**SIMILAR, "count": 200}),
    Read("RankItems", "500 items", {**PICKY, "sku_ids": LONG}),
    Read("BatchRecommend", "50 with 32 preferences", {"requests": [PICKY] * 50}),
    Read("BatchRecommend", "12 filters that scan", {"requests": [FILTERED] * 12}),
    Read("BatchRecommend", "too large", {"requests": [{**SIMILAR, "count": 200}] * 1000}),
    Read("BatchGetSkus", "1,000 wide SKUs", {"sku_ids": WIDE}),
    Read("ListSkus", "a full page", PAGE),
    Read("GetProduct", "8,000 option values", {"product_id": PRODUCTS[0]}),
    Read("ListProducts", "a full page", PAGE),
    Read("ListLocations", "a full page", PAGE),
    Read("BatchGetStockLevels", "20,000 levels", {"sku_ids": WIDE, **EVERYWHERE}),
    Read("ListStockLevels", "a full page", PAGE),
    Read(
        "CheckAvailability",
        "200 lines, 1,000 locations",
        {"lines": [{"sku_id": sku, "quantity": 1} for sku in [BUSY, *WIDE[:199]]], **EVERYWHERE},
    ),
    Read("ListMovements", "all SKUs", PAGE),
    Read("ListMovements", "one SKU", {"sku_id": BUSY, **PAGE}),
    Read("ForecastStock", "100 levels", {"sku_id": BUSY, "history_days": 730}),
    Read("ReviewStock", "reorders", {"kind": "STOCK_REVIEW_KIND_REORDER", **PAGE}),
    Read("ReviewStock", "lost demand", {"kind": "STOCK_REVIEW_KIND_LOST", "days": 90, **PAGE}),
    Read("ListHolds", "200 lines each", {"owner": "bulk", **PAGE}),
    Read("WatchStock", "the snapshot", {"location_ids": LOCATIONS[:100]}, messages=40),
    Read("WatchHolds", "the snapshot", {}, messages=1),
    Read("GetCustomer", "256 KiB of attributes", {"customer_id": "regular"}),
    Read("ListCustomers", "a full page", PAGE),
    Read("ExportCustomer", "20,000 events", {"customer_id": "regular"}),
    Read("ListEvents", "a full page", PAGE),
    Read("GetPersona", "32 preferences", PICKY),
    Read("GetInsights", "20,000 events", {"customer_id": "regular"}),
    Read("ListSegmentMembers", "a full page", {"when": "customer.purchase_days > 0", **PAGE}),
    Read("Recommend", "1,000 substring rules", SIMILAR, "substring rules"),
    Read("GetMerchandising", "1,000 rules", {}, "substring rules"),
    Read("Recommend", "1,000 rules that all match", {**SIMILAR, "count": 200}, "matching rules"),
    Read("Recommend", "64 promotions", SIMILAR, "promotions"),
    Read(
        "QuotePrices",
        "64 promotions",
        {"lines": [{"sku_id": sku} for sku in LONG[:50] + WIDE[:950]]},
        "promotions",
    ),
    Read("Recommend", "256 segments", {"customer_id": "regular"}, "segments"),
    Read("GetSegments", "256 segments", {"customer_id": "regular"}, "segments"),
    Read("GetReport", "by segment", {"by_segment": True, "exposure": 1}, "segments"),
]

LINES = [{"sku_id": sku, "quantity": 1} for sku in UBIQUITOUS]
SHORT_LINES = [{"sku_id": sku, "quantity": 250} for sku in UBIQUITOUS]
LARGE_READS = [
    Read("Recommend", "5,000 similar", {"placement": "similar", "seeds": ALIKE[:1], "count": 200}),
    Read("ExplainAnswer", "2,000 buyers", {"placement": "also-bought", "seeds": UBIQUITOUS[:5], "count": 200}),
    Read("RankItems", "200,000 levels", {"sku_ids": UBIQUITOUS, "stock": EVERYWHERE}),
    Read("CheckAvailability", "200,000 levels", {"lines": LINES, **EVERYWHERE}),
    Read("CheckAvailability", "51,200 deliveries", {"lines": SHORT_LINES, "allow_preorder": True}),
    Read("ListDeliveries", "one reference", {"reference": "po-1", **PAGE}),
    Read("SearchOrders", "200 lines each", {"ready_to_ship": True, **PAGE}),
    Read("VerifyShard", "SKUs", {"shard_id": 1}),
    Read("VerifyShard", "customers", {"shard_id": 5}),
    Read("GetPersona", "beside trigger scans", PICKY, "triggers"),
]


def prepare(client: Client, read: Read) -> bytes:
    """Puts the read's document into effect, and returns its request."""
    current = client.call("GetMerchandising").spec
    if current != type(current)(**DOCUMENTS[read.document]):
        client.call("ApplyMerchandising", spec=DOCUMENTS[read.document])
    if read.method == "ExplainAnswer":  # of the recommendation that the fields describe
        answer_id = client.call("Recommend", **read.fields).answer_id
        return client.pack(read.method, {"answer_id": answer_id})
    return client.pack(read.method, read.fields)


def finish(read: Read, call: Any) -> list[bytes]:
    """The responses of a call that Client.start began. Raises grpc.RpcError."""
    responses = list(itertools.islice(call, read.messages))
    call.cancel()
    return responses
