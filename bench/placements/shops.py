# SPDX-License-Identifier: Apache-2.0
"""The data of a shop: what is imported, what is requested, and the purchases that arrive meanwhile."""
import csv
import dataclasses
import os
import pathlib
import random
import sys

from lib.context import TOP, Context

sys.path += [str(TOP / "bench" / "quality"), str(TOP / "bench" / "recommend")]
import invoices
import session_files
import split

SEED = 1
CART_MAX = 64
Basket = tuple[str, list[str]]


@dataclasses.dataclass
class Shop:
    name: str
    import_words: list[object]
    baskets: list[Basket]  # later than the import; each is a customer and SKUs
    histories: dict[str, list[str]] = dataclasses.field(default_factory=dict)
    unseen: dict[str, set[str]] = dataclasses.field(default_factory=dict)  # new SKUs of the next basket
    event_kind: str = "EVENT_KIND_PURCHASE"


def data_folder() -> pathlib.Path:
    return pathlib.Path(os.environ.get("SOUK_DATA") or TOP / ".." / "shared" / "data")


def online_retail(context: Context) -> Shop:
    source, head = data_folder() / "online_retail/online_retail.csv.xz", context.folder / "head.csv"
    questions, trained = invoices.write_head(source, head, invoices.TEST_FROM)
    histories = {actor.removeprefix("c:"): items for actor, items in trained}
    later: dict[str, Basket] = {}
    with split.opened(source) as lines:
        for row in csv.DictReader(lines):
            customer = row["CustomerID"].removesuffix(".0")
            if row["InvoiceDate"] >= invoices.TEST_FROM and customer in histories and invoices.is_sale(row):
                later.setdefault(row["InvoiceNo"], (customer, []))[1].append(row["StockCode"].upper())
    unseen = {actor[2:]: set(items) - set(histories[actor[2:]]) for actor, _, _, items in questions}
    return Shop("Online Retail", ["online-retail", head],
                [(customer, list(dict.fromkeys(items))[:CART_MAX]) for customer, items in later.values()],
                histories, {customer: items for customer, items in unseen.items() if items})


def held_out(name: str, path: pathlib.Path, *options: object) -> Shop:
    histories = split.histories_of(path)
    baskets = [(customer, items[-1:]) for customer, items in histories.items()]
    random.Random(SEED).shuffle(baskets)
    return Shop(name, ["histories", path, "--hold-out", 1, *options], baskets)


def beauty(_context: Context) -> Shop:
    folder = data_folder() / "amazon_beauty"
    return held_out("Beauty", folder / "Beauty.txt.xz", "--attributes", folder / "Beauty_item2attributes.json.xz")


def yoochoose(context: Context) -> Shop:
    sessions = session_files.yoochoose(context)
    lines = sessions.queries.read_text().splitlines()
    return Shop("YOOCHOOSE", ["sessions", sessions.evidence],
                [(f"later-{number}", line.split()[:9]) for number, line in enumerate(lines)],
                event_kind="EVENT_KIND_VIEW")


def synthetic(context: Context) -> Shop:
    rng, path = random.Random(SEED), context.folder / "histories.txt"
    path.write_text("".join(f"{customer} {' '.join(map(str, rng.sample(range(1, 101), 20)))}\n"
                            for customer in range(1, 301)))
    return held_out("synthetic", path)
