# SPDX-License-Identifier: Apache-2.0
"""How often souk report finds a difference that is not there, and one that is.

Reads a quarter of real orders from each of two shops below SOUK_DATA; an order is one event with
its total. Everybody who ever bought there visits on the first day, so that those who stayed away
count against conversion. A node assigns the variants and computes every figure. Some A/A
experiments are also read at the end of each of their first 14 days.
"""
import collections
import concurrent.futures
import csv
import dataclasses
import json
import lzma
import os
import pathlib
import random
import statistics
from collections.abc import Callable, Iterator
from typing import Any

from lib import Case, Sample, Unavailable
from lib.context import Context

TITLE = "experiments: false positives of A/A tests, and a planted lift, on real purchases"
ROUNDS = 1
PEEKED_DAYS = 14
IDS_PER_COMMAND = 200
LIFT = 0.2
METRICS = ("conversion", "order_value", "revenue_per_customer")
PEEKED_METRICS = (*METRICS, "capped_revenue_per_customer")
LIMIT_S = 600

Line = tuple[str, str, float]  # customer, time, amount


@dataclasses.dataclass
class Counts:
    """Of experiments. A run of one second has one of each kind."""
    same: int = 1000
    peeked: int = 200
    planted: int = 20
    per_document: int = 50


@dataclasses.dataclass
class Shop:
    name: str
    file: str
    year: int
    read: Callable[[dict[str, str]], Line | None]


def retail_line(row: dict[str, str]) -> Line | None:
    if not row["CustomerID"] or not row["StockCode"][:5].isdigit() or int(row["Quantity"]) <= 0:
        return None
    return row["CustomerID"], row["InvoiceDate"], int(row["Quantity"]) * float(row["UnitPrice"])


def journey_line(row: dict[str, str]) -> Line:
    return row["household_id"], row["transaction_timestamp"], float(row["sales_value"])


SHOPS = (Shop("Online Retail", "online_retail/online_retail.csv.xz", 2011, retail_line),
         Shop("Complete Journey", "completejourney/transactions_sample.csv.xz", 2017, journey_line))


class Trials:
    """One shop's July to September on a node of its own. Each copy of it has a year to itself."""

    def __init__(self, context: Context, shop: Shop, path: pathlib.Path) -> None:
        self.counts = Counts() if context.seconds >= 2 else Counts(1, 1, 1, 1)
        with lzma.open(path, "rt", encoding="utf-8") as source:
            lines = [line for line in map(shop.read, csv.DictReader(source)) if line]
        self.customers = sorted({line[0] for line in lines})
        self.orders: dict[tuple[str, str], float] = collections.defaultdict(float)
        for customer, time, amount in lines:
            if f"{shop.year}-07" <= time < f"{shop.year}-10":
                self.orders[customer, time] += amount
        self.name = shop.name
        self.folder = context.folder / path.stem
        self.folder.mkdir()
        self.context = context
        self.node, port = context.node(self.folder / "node", ["--hash-seed", "1"])
        self.command = [context.build / "bin" / "souk", "--address", f"127.0.0.1:{port}", "-o", "json"]

    def souk(self, *words: object) -> Any:
        return self.context.run_json([*self.command, *words], LIMIT_S)[0]

    def define(self, names: list[str], year: int) -> None:
        file = self.folder / "experiments.yaml"
        file.write_text(json.dumps({"apiVersion": "souk.dev/v1", "kind": "Merchandising", "spec": {
            "experiments": [{"name": name, "startTime": f"{year}-07-01T00:00:00Z",
                             "variants": [{"name": "a"}, {"name": "b"}]} for name in names]}}))
        self.souk("apply", "-f", file)

    def load(self, year: int, absent: set[str]) -> None:
        file = self.folder / f"events-{year}.csv"
        with open(file, "w", encoding="utf-8", newline="") as target:
            writer = csv.writer(target)
            writer.writerow(["customer_id", "time", "kind", "sku_id", "quantity", "price", "currency"])
            writer.writerows((f"{year}-{each}", f"{year}-07-01T00:00:00Z", "store_visit", "", 1, "", "")
                             for each in self.customers)
            writer.writerows(
                (f"{year}-{customer}", f"{year}{time[4:]}", "purchase", "order", 1, f"{total:.2f}", "XXX")
                for (customer, time), total in self.orders.items() if customer not in absent)
        self.souk("import", "events", file)
        file.unlink()

    def report(self, name: str, *options: str) -> Any:
        report = self.souk("report", name, *options)
        counted = sum(row["customers"] for row in report["rows"])
        if counted != len(self.customers):
            raise Unavailable(f"the report of {name} counts {counted} of {len(self.customers)} "
                              f"customers, with coverage {report['coverage']}")
        return report

    def same(self) -> Iterator[Any]:
        for first in range(0, self.counts.same, self.counts.per_document):
            names = [f"same-{first + each}" for each in range(self.counts.per_document)]
            self.define(names, 2000)
            yield from map(self.report, names)
            self.context.say(f"{self.name}: {first + len(names)} of {self.counts.same} A/A experiments")

    def peeked(self) -> Iterator[list[Any]]:
        for first in range(0, self.counts.peeked, self.counts.per_document):
            names = [f"peeked-{first + each}" for each in range(self.counts.per_document)]
            self.define(names, 2000)
            for name in names:
                yield [self.report(name, "--until", f"2000-07-{2 + day:02}T00:00:00Z")
                       for day in range(PEEKED_DAYS)]
            self.context.say(f"{self.name}: {first + len(names)} of {self.counts.peeked} read daily")

    def planted(self) -> Iterator[Any]:
        """Some of the control's customers do not buy, which leaves the other variant LIFT ahead."""
        for year in range(2001, 2001 + self.counts.planted):
            self.define([f"planted-{year}"], year)
            chance, absent = random.Random(year), set()
            for first in range(0, len(self.customers), IDS_PER_COMMAND):
                ids = self.customers[first:first + IDS_PER_COMMAND]
                found = self.souk("experiment", "variant", *(f"{year}-{each}" for each in ids))
                absent |= {each for each, row in zip(ids, found["assignments"], strict=True)
                           if row["variant"] == "a" and chance.random() < LIFT / (1 + LIFT)}
            self.load(year, absent)
            yield self.report(f"planted-{year}")
            self.context.say(f"{self.name}: {year - 2000} of {self.counts.planted} planted lifts")


def measure(trials: Trials) -> Iterator[Case]:
    def case(name: str, unit: str, value: float, bar: str = "") -> Case:
        return Case(name=f"{trials.name}: {name}", unit=unit, ours=lambda _seconds: Sample(value), bar=bar)

    def against_control(reports: list[Any], metric: str) -> list[Any]:
        return [report["rows"][1][metric]["versus_control"] for report in reports]

    def significant(report: Any, metric: str, sequential: bool) -> bool:
        """The first days may have too few orders for a comparison."""
        versus = (report["rows"][1].get(metric) or {}).get("versus_control") or {}
        return bool(((versus.get("sequential") or {}) if sequential else versus).get("significant"))

    trials.load(2000, set())
    before_s = trials.context.cpu_s([trials.node.pid])
    same = list(trials.same())
    cpu_s = (trials.context.cpu_s([trials.node.pid]) - before_s) / trials.counts.same
    peeked = list(trials.peeked())
    planted = list(trials.planted())
    for metric in PEEKED_METRICS:
        for test, bar in (("fixed", ""), ("sequential", "ours <= 5")):
            yield case(f"A/A {metric} significant on one of {PEEKED_DAYS} days, {test}", "%", 100 * statistics.fmean(
                any(significant(day, metric, test == "sequential") for day in days) for days in peeked), bar)
    for metric in METRICS:
        rate = 100 * statistics.fmean(each["significant"] for each in against_control(same, metric))
        yield case(f"A/A {metric} significant", "%", rate, "ours >= 3")
        yield case(f"A/A {metric} significant, upper bar", "%", rate, "ours <= 7")
    yield case("A/A sample ratio mismatch", "%",
               100 * statistics.fmean(report["sample_ratio"]["mismatch"] for report in same))
    for metric in ("conversion", "revenue_per_customer"):
        found = against_control(planted, metric)
        yield case(f"planted {metric} found", "%",
                   100 * statistics.fmean(each["significant"] and each["lift"] > 0 for each in found),
                   "ours >= 80" if metric == "conversion" else "")
        yield case(f"planted {metric} found, sequential", "%",
                   100 * statistics.fmean(each["sequential"]["significant"] and each["lift"] > 0 for each in found))
        yield case(f"planted {metric} within the interval", "%", 100 * statistics.fmean(
            each["lift_interval"]["lower"] < LIFT < each["lift_interval"]["upper"] for each in found))
    events = len(trials.orders) + len(trials.customers)
    yield case(f"report of {len(trials.customers)} customers, {events} events", "CPU ms", 1000 * cpu_s)


def start(context: Context) -> list[Case]:
    data = pathlib.Path(os.environ.get("SOUK_DATA") or os.path.join(context.source, "..", "shared", "data"))
    for shop in SHOPS:
        if not (data / shop.file).exists():
            raise Unavailable(f"no {data / shop.file}; set SOUK_DATA")
    shops = [Trials(context, shop, data / shop.file) for shop in SHOPS]
    with concurrent.futures.ThreadPoolExecutor() as pool:
        return [case for cases in pool.map(list, map(measure, shops)) for case in cases]
