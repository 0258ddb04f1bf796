# SPDX-License-Identifier: Apache-2.0
"""Churn and spend predictions on UCI Online Retail, through the public API.

Reads online_retail/online_retail.csv.xz below SOUK_DATA. A node imports the invoices up to June
2011; July to September judge its predictions.
"""
import bisect
import collections
import csv
import lzma
import math
import os
import pathlib
import statistics
from collections.abc import Callable, Mapping

from lib import Case, Peer, Sample, Unavailable
from lib.context import Context

TITLE = "customer insights: churn AUC and spend error on Online Retail, beside simple rules"
ROUNDS = 1
LAST_QUARTER, CUT, END = "2011-04-01", "2011-07-01", "2011-10-01"
HORIZON_DAYS = 92
IDS_PER_COMMAND = 200
LIMIT_S = 600


class Invoices:
    """Sales of goods to known customers. Writes those before CUT to `head`."""

    def __init__(self, path: pathlib.Path, head: pathlib.Path) -> None:
        self.last_day: dict[str, int] = {}
        self.came_back: set[str] = set()
        self.spent_before: dict[str, float] = collections.defaultdict(float)
        self.spent_after: dict[str, float] = collections.defaultdict(float)
        with lzma.open(path, "rt", encoding="utf-8") as source, \
                open(head, "w", encoding="utf-8", newline="") as target:
            rows = csv.DictReader(source)
            writer = csv.DictWriter(target, rows.fieldnames or [])
            writer.writeheader()
            for row in rows:
                if row["CustomerID"] and row["StockCode"][:5].isdigit():
                    self.add(row)
                    if row["InvoiceDate"] < CUT:
                        writer.writerow(row)

    def add(self, row: dict[str, str]) -> None:
        customer, day = row["CustomerID"].removesuffix(".0"), row["InvoiceDate"][:10]
        quantity = int(row["Quantity"])
        if LAST_QUARTER <= day < END:
            spent = self.spent_before if day < CUT else self.spent_after
            spent[customer] += quantity * float(row["UnitPrice"])
        if quantity > 0 and day < CUT:
            self.last_day[customer] = max(self.last_day.get(customer, 0), int(day.replace("-", "")))
        elif quantity > 0 and day < END:
            self.came_back.add(customer)

    def auc(self, risk: Mapping[str, float]) -> float:
        """The chance that a customer who stayed away has a higher risk than one who came back."""
        back = sorted(risk[each] for each in self.last_day if each in self.came_back)
        return statistics.fmean(
            (bisect.bisect_left(back, risk[each]) + bisect.bisect_right(back, risk[each])) / 2
            for each in self.last_day if each not in self.came_back) / len(back)

    def errors(self, spend: Mapping[str, float]) -> list[float]:
        return [abs(max(spend[each], 0) - max(self.spent_after[each], 0)) for each in self.last_day]


def souk_predictions(context: Context, head: pathlib.Path,
                     customers: list[str]) -> tuple[dict[str, float], dict[str, float]]:
    _, port = context.node(context.folder / "node")
    souk = [context.build / "bin" / "souk", "--address", f"127.0.0.1:{port}", "-o", "json"]
    context.run_json([*souk, "import", "online-retail", head], LIMIT_S)
    risk, spend = {}, {}
    for first in range(0, len(customers), IDS_PER_COMMAND):
        for row in context.run_json(
                [*souk, "customer", "insights", *customers[first:first + IDS_PER_COMMAND],
                 "--as-of", f"{CUT}T00:00:00Z", "--horizon-days", str(HORIZON_DAYS)],
                LIMIT_S)[0]["customers"]:
            # A customer who returned everything has no prediction.
            risk[row["customer_id"]] = row.get("churn_risk", 1.0)
            spend[row["customer_id"]] = sum(float(each["expected"]) for each in row["spend"])
    return risk, spend


def start(context: Context) -> list[Case]:
    data = os.environ.get("SOUK_DATA") or os.path.join(context.source, "..", "shared", "data")
    path = pathlib.Path(data, "online_retail", "online_retail.csv.xz")
    if not path.exists():
        raise Unavailable(f"no {path}; set SOUK_DATA")
    head = context.folder / "invoices.csv"
    invoices = Invoices(path, head)
    risk, spend = souk_predictions(context, head, list(invoices.last_day))
    recency = {customer: -day for customer, day in invoices.last_day.items()}

    def fixed(value: float) -> Callable[[float], Sample]:
        return lambda _seconds: Sample(value)

    def spend_case(unit: str, measure: Callable[[list[float]], float]) -> Case:
        rule = measure(invoices.errors(invoices.spent_before))
        return Case(name=f"spend {unit}", unit="GBP", ours=fixed(measure(invoices.errors(spend))),
                    peers=[Peer("same as last quarter", fixed(rule), bar="ratio <= 1.0")])

    return [Case(name=f"churn of {len(risk)} customers", unit="AUC", ours=fixed(invoices.auc(risk)),
                 peers=[Peer("recency alone", fixed(invoices.auc(recency)), bar="ratio >= 1.0")]),
            spend_case("MAE", statistics.fmean),
            spend_case("RMSE", lambda errors: math.hypot(*errors) / math.sqrt(len(errors)))]
