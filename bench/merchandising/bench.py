# SPDX-License-Identifier: Apache-2.0
"""What 100 rules and 20 promotions cost a recommendation, in server CPU.

Reads online_retail/online_retail.csv.xz below SOUK_DATA. The data has no brands, categories or
impressions, so they are made up from a seed.
"""
import collections
import csv
import itertools
import json
import lzma
import os
import pathlib
import random
import time
from collections.abc import Callable
from typing import Any

from lib import Case, Peer, Sample, Unavailable, released
from lib.context import Context

TITLE = "merchandising: server CPU per recommendation with 100 rules and 20 promotions, and with none"
ROUNDS = 9
BRANDS, CATEGORIES, COLOURS = 60, 40, 10
SHORT_ROWS = 20_000
IMPRESSIONS = 40  # per customer
CLIENTS = 16
LIMIT_S = 600
SEGMENTS = {"regular": "customer.purchase_days >= 4", "lapsing": "customer.recency_days > 90",
            "big": "customer.spend.GBP > 1000", "at-risk": "customer.churn_risk > 0.5"}


def document(skus: list[str]) -> dict[str, Any]:
    """Every entry is for all placements. A quarter are for a segment and a quarter have a schedule
    and a condition on the context, which always hold. Two promotions have a limit."""
    def entry(name: str, number: int, **fields: Any) -> dict[str, Any]:
        if number % 4 == 1:
            fields["segments"] = [list(SEGMENTS)[number // 4 % len(SEGMENTS)]]
        elif number % 4 == 2:
            fields.update(when="context.hour >= 0 AND NOT context.device = kiosk",
                          schedule={"startTime": "2020-01-01T00:00:00Z"})
        return {"name": f"{name}-{number}", **fields}

    rules = [
        *(entry("brand", n, items=f"brand = b{n}", boost=1.5) for n in range(30)),
        *(entry("category", n, items=f"category = c{n} AND attributes.colour != k{n % COLOURS}",
                bury=1.5) for n in range(20)),
        *(entry("price", n, items=f"price >= {n} AND price < {n}.25", boost=1.2) for n in range(10)),
        *(entry("name", n, items=f"name:{word}", boost=2)
          for n, word in enumerate(("CHRISTMAS", "EASTER", "GARDEN", "CANDLE", "DOORMAT"))),
        entry("overstock", 0, items="stock.available > 950", boost=2),
        entry("last-units", 0, items="stock.available < 20", bury=3),
        *(entry("recall", n, items=f"sku_id = {skus[50 + 7 * n]} OR sku_id = {skus[51 + 7 * n]}",
                exclude=True) for n in range(20)),
        *(entry("hide", n, items=f"brand = b{n + 30} AND price > 5", exclude=True) for n in range(8)),
        *(entry("campaign", n, items=f"sku_id = {skus[300 + n]}", pin=1 + 4 * n) for n in range(4)),
        entry("fatigue", 0, cap={"impressions": 3, "window": "7d"})]
    promotions = [
        *(entry("brand", n, items=f"brand = b{3 * n}", percent="10",
                limitTotal=1000 if n < 2 else None) for n in range(10)),
        *(entry("category", n, items=f"category = c{4 * n} AND price > 2", amount="0.5",
                currency="GBP") for n in range(9)),
        entry("overstock", 0, items="stock.available > 900", percent="25")]
    assert (len(rules), len(promotions)) == (100, 20)
    return {"apiVersion": "souk.dev/v1", "kind": "Merchandising",
            "spec": {"timeZone": "Europe/London", "rules": rules, "promotions": promotions,
                     "segments": [{"name": name, "when": when} for name, when in SEGMENTS.items()]}}


class Shop:
    """Writes the files of the imports and of the requests."""

    def __init__(self, context: Context, path: pathlib.Path, rows_max: int | None) -> None:
        self.folder = context.folder
        with lzma.open(path, "rt", encoding="utf-8") as source:
            rows = [row for row in itertools.islice(csv.DictReader(source), rows_max)
                    if row["CustomerID"] and row["StockCode"][:5].isdigit()
                    and int(row["Quantity"]) > 0 and float(row["UnitPrice"]) >= 0.01]
        chance = random.Random(1)
        baskets = collections.defaultdict(list)
        for row in rows:
            baskets[row["InvoiceNo"]].append(row["StockCode"])
        last = {row["StockCode"]: row for row in rows}
        skus = [sku for sku, _ in collections.Counter(row["StockCode"] for row in rows).most_common()]
        customers = sorted({row["CustomerID"].removesuffix(".0") for row in rows})
        chance.shuffle(customers)
        now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
        self.write("catalog", "sku_id,name,brand,category,price,currency,colour", [
            (sku, last[sku]["Description"].strip(), f"b{chance.randrange(BRANDS)}",
             f"c{chance.randrange(CATEGORIES)}", last[sku]["UnitPrice"], "GBP",
             f"k{chance.randrange(COLOURS)}") for sku in skus])
        self.write("stock", "sku_id,location_id,on_hand",
                   [(sku, "main", chance.randrange(1, 1000)) for sku in skus])
        self.write("events", "event_id,customer_id,kind,sku_id,quantity,price,currency,time", [
            *((f"p{number}", row["CustomerID"].removesuffix(".0"), "purchase", row["StockCode"],
               row["Quantity"], row["UnitPrice"], "GBP", row["InvoiceDate"].replace(" ", "T") + "Z")
              for number, row in enumerate(rows)),
            *((f"i{customer}-{number}", customer, "impression", chance.choice(skus[:100]), "", "", "",
               now) for customer in customers for number in range(IMPRESSIONS))])
        (self.folder / "customers").write_text("\n".join(customers) + "\n")
        (self.folder / "sessions").write_text("".join(" ".join(items[:5]) + "\n"
                                                      for items in baskets.values()))
        (self.folder / "shop.yaml").write_text(json.dumps(document(skus)))

    def write(self, kind: str, header: str, rows: list[tuple[Any, ...]]) -> None:
        with open(self.folder / f"{kind}.csv", "w", encoding="utf-8", newline="") as out:
            csv.writer(out).writerows([header.split(","), *rows])


class Store:
    """A node at default settings with the shop's data."""

    def __init__(self, context: Context, name: str, programs: pathlib.Path) -> None:
        self.context, self.runs = context, collections.Counter[str]()
        self.process, port = context.node(context.folder / name, ["--hash-seed", "1"],
                                          programs=programs)
        self.address = f"127.0.0.1:{port}"
        self.souk("location", "put", "main")
        for kind in ("catalog", "stock", "events"):
            if self.souk("import", kind, context.folder / f"{kind}.csv")["rejected"]:
                raise Unavailable(f"souk import {kind} rejected rows")

    def souk(self, *words: Any) -> Any:
        return self.context.run_json([self.context.build / "bin" / "souk", "--address", self.address,
                                      "-o", "json", *words], LIMIT_S)[0]

    def load(self, placement: str, file: str) -> Callable[[float], Sample]:
        def run(seconds: float) -> Sample:
            self.runs[placement] += 1
            seen, _ = self.context.run_json(
                [self.context.build / "bin" / "souk-load", "--address", self.address, "--mix",
                 "recommend", "--placement", placement, "--sessions", self.context.folder / file,
                 *(["--as-customers"] if file == "customers" else []), "--clients", CLIENTS,
                 "--channels", 1, "--seconds", seconds, "--warmup", seconds / 5, "--deadline-ms", 60_000,
                 "--seed", self.runs[placement], "--server", self.process.pid])
            if seen["failed"] or not seen["ops"] or seen["kinds"]["recommend"]["shown_mean"] != 20:
                raise Unavailable(f"recommendations failed or were short: {seen}")
            return Sample(seen["ops_per_s"], seen["server_cpu_s"] * 1e6 / seen["ops"])
        return run


def start(context: Context) -> list[Case]:
    data = os.environ.get("SOUK_DATA") or os.path.join(context.source, "..", "shared", "data")
    path = pathlib.Path(data, "online_retail", "online_retail.csv.xz")
    if not path.exists():
        raise Unavailable(f"no {path}; set SOUK_DATA")
    Shop(context, path, SHORT_ROWS if context.rounds == 1 else None)
    plain, steered = (Store(context, name, context.build / "bin") for name in ("plain", "steered"))
    steered.souk("apply", "-f", context.folder / "shop.yaml")
    if len(steered.souk("rec", "17850", "--count", 20)["rules"]) < 5:
        raise Unavailable("the rules do not act")
    earlier, why = None, ""
    try:
        earlier = Store(context, "released", released.programs(context))
    except Unavailable as error:
        why = str(error)
    cases = []
    for placement, file in (("for-you", "customers"), ("session", "sessions"),
                            ("trending", "customers")):
        none = f"{placement}, no document"
        cases += [
            Case(f"{placement}, 100 rules and 20 promotions", "call/s", steered.load(placement, file),
                 [Peer("souk, no document", of=none, bar="cpu_ratio <= 1.2")]),
            Case(none, "call/s", plain.load(placement, file),
                 [Peer("release 0.1", earlier.load(placement, file) if earlier else None,
                       bar="cpu_ratio <= 1.05", why=why)])]
    return cases
