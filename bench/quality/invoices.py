# SPDX-License-Identifier: Apache-2.0
"""Next-invoice prediction on a file in the format of UCI Online Retail."""
import csv
import pathlib
import re

import split
from baselines import Question

TEST_FROM, VALIDATION_FROM = "2011-07-01", "2011-05-01"
GOODS = re.compile(r"\d{5}")


def is_sale(row: dict[str, str]) -> bool:
    return bool(GOODS.match(row["StockCode"])) and int(row["Quantity"]) > 0


def write_head(path: pathlib.Path, out: pathlib.Path,
               cut: str) -> tuple[list[Question], list[tuple[str, list[str]]]]:
    """Writes the lines before the day `cut` to `out`. Returns a question for the next invoice
    of each customer who bought before, and each actor's items, once per invoice."""
    before: dict[str, dict[tuple[str, str], str]] = {}
    after: dict[str, tuple[str, list[str]]] = {}
    with split.opened(path) as source, open(out, "w", encoding="utf-8", newline="") as target:
        rows = csv.DictReader(source)
        head = csv.DictWriter(target, rows.fieldnames or [])
        head.writeheader()
        for row in sorted(rows, key=lambda row: row["InvoiceDate"]):
            invoice, item = row["InvoiceNo"], row["StockCode"].upper()
            customer = row["CustomerID"].removesuffix(".0")
            actor = f"c:{customer}" if customer else f"v:{invoice}"
            if row["InvoiceDate"] < cut:
                head.writerow(row)
                if is_sale(row):
                    before.setdefault(actor, {})[invoice, item] = item
            elif is_sale(row) and actor in before:
                next_invoice, items = after.setdefault(actor, (invoice, []))
                if next_invoice == invoice:
                    items.append(item)
    return ([(actor, [], [], items) for actor, (_, items) in after.items()],
            [(actor, list(items.values())) for actor, items in before.items()])
