# SPDX-License-Identifier: Apache-2.0
"""Basket completion: one item of a later basket is given, and its other items are the targets."""
import collections
import csv
import dataclasses
import datetime
import itertools
import pathlib
import random
from collections.abc import Iterable, Iterator

import baselines
import invoices
import split
from baselines import Question

TRAIN_SHARE = 0.8
COLUMNS = ("InvoiceNo", "StockCode", "Description", "Quantity", "InvoiceDate", "UnitPrice",
           "CustomerID", "Country")


@dataclasses.dataclass
class Basket:
    time: str
    customer: str
    items: dict[str, None] = dataclasses.field(default_factory=dict)


def baskets_of(path: pathlib.Path) -> list[Basket]:
    """Oldest first, from the sales of the Complete Journey or the invoices of Online Retail."""
    found: dict[str, Basket] = {}
    with split.opened(path) as source:
        for row in csv.DictReader(source):
            if "basket_id" in row:
                key, item = row["basket_id"], row["product_id"]
                basket = Basket(row["transaction_timestamp"], row["household_id"])
            elif invoices.is_sale(row) and row["CustomerID"]:
                key, item = row["InvoiceNo"], row["StockCode"].upper()
                basket = Basket(row["InvoiceDate"], row["CustomerID"].removesuffix(".0"))
            else:
                continue
            found.setdefault(key, basket).items[item] = None
    return sorted(found.values(), key=lambda basket: basket.time)


def write_head(path: pathlib.Path, out: pathlib.Path,
               validation: bool) -> tuple[list[Question], list[tuple[str, list[str]]]]:
    """Writes the older baskets to `out` as invoices that end now, since popularity fades with the
    clock. Returns a question for each newer basket of several items, and the older baskets."""
    baskets = baskets_of(path)
    if validation:
        baskets = baskets[:int(len(baskets) * TRAIN_SHARE)]
    cut = int(len(baskets) * TRAIN_SHARE)
    now = datetime.datetime.now(datetime.UTC).replace(tzinfo=None, microsecond=0)
    shift = now - datetime.datetime.fromisoformat(baskets[cut].time)
    with open(out, "w", encoding="utf-8", newline="") as target:
        head = csv.writer(target)
        head.writerow(COLUMNS)
        for number, basket in enumerate(baskets[:cut], 1):
            time = datetime.datetime.fromisoformat(basket.time) + shift
            head.writerows((number, item, item, 1, time, 1, basket.customer, "") for item in basket.items)
    chance = random.Random(split.SPLIT_SEED)
    shuffled = [chance.sample(list(basket.items), len(basket.items)) for basket in baskets[cut:]]
    return ([("", items[:1], [], items[1:]) for items in shuffled if len(items) > 1],
            [("", list(basket.items)) for basket in baskets[:cut]])


class Counting(baselines.Baselines):
    """Its personal baseline is plain co-occurrence counting, since a question has no actor."""

    def __init__(self, trained: Iterable[tuple[str, list[str]]]) -> None:
        baskets = list(trained)
        super().__init__(baskets)
        self.baskets_with = collections.defaultdict(list)
        for _, items in baskets:
            for item in items:
                self.baskets_with[item].append(items)

    def personal_frequency(self, question: Question) -> Iterator[str]:
        counts = collections.Counter(itertools.chain(*self.baskets_with[question[1][0]]))
        own = sorted(counts, key=lambda item: (-counts[item], -self.holders[item], item))
        return itertools.chain(own, (item for item in self.popular if item not in counts))
