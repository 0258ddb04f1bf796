# SPDX-License-Identifier: Apache-2.0
"""The case of retail_orders.sh."""
import collections
import csv
import json
import lzma
import pathlib
import subprocess
import sys
from decimal import Decimal

SOUK, FILE, FOLDER = sys.argv[1], sys.argv[2], pathlib.Path(sys.argv[3])


def souk(*arguments):
    return subprocess.run([SOUK, *arguments], check=True, stdout=subprocess.PIPE).stdout


def orders():
    token = ""
    while token is not None:
        page = json.loads(souk("call", "SearchOrders", json.dumps({"pageSize": 200, "pageToken": token}), "--deadline", "60s"))
        yield from page.get("orders", [])
        token = page.get("nextPageToken")


def amount_of(money):
    return int(money.get("units", 0)) + Decimal(money.get("nanos", 0)) / 10**9


def main():
    invoiced, stored, skus = collections.defaultdict(Decimal), collections.defaultdict(Decimal), set()
    with lzma.open(FILE, "rt", encoding="utf-8") as rows:
        for row in csv.DictReader(rows):
            invoiced[row["InvoiceNo"]] += round(int(row["Quantity"]) * Decimal(row["UnitPrice"]), 2)
            skus.add(row["StockCode"])
    (FOLDER / "skus.csv").write_text("sku_id,name\n" + "".join(f"{sku},{sku}\n" for sku in sorted(skus)))
    souk("location", "put", "main")
    souk("import", "catalog", FOLDER / "skus.csv")
    souk("import", "orders", FILE, "--source", "retail", "--set", "currency=GBP", "--shipped", "all", "--unordered", "--stock-included",
         "--rejects", FOLDER / "rejects.csv")
    for order in orders():
        totals = order.get("totals", {})
        stored[order["orderNumber"]] += amount_of(totals.get("total", {})) - amount_of(totals.get("refund", {}))
    wrong = {number: (amount, stored.get(number)) for number, amount in invoiced.items() if stored.get(number) != amount}
    assert not wrong, (len(wrong), list(wrong.items())[:10])
    assert len(stored) == len(invoiced)
    print(f"ok - {len(stored)} invoices have their amounts, GBP {sum(stored.values())} in all")


if __name__ == "__main__":
    main()
