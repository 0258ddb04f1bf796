#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Write a chain of stores as files for `souk import`. The same options give the same bytes.

Each SKU of the sample shop (`souk demo store`) becomes a product in sizes and colours.
"""
import argparse
import collections
import csv
import dataclasses
import datetime
import itertools
import json
import math
import pathlib
import random
import shutil
import subprocess
import tempfile
import zlib
from bisect import bisect
from collections.abc import Iterable, Iterator, Sequence

KINDS = ("locations", "products", "catalog", "stock", "customers", "events")  # in the order of import
FULL_SKUS, FULL_STORES = 200_000, 200
SKUS_MIN, SKUS_MAX = 400, 800_000  # the sample shop has at most 100,000 products
SIZES = ("S", "M", "L", "XL")
COLOURS = ("black", "white", "grey", "navy", "red", "green", "sand", "blue", "brown", "yellow", "pink", "olive")
PRODUCT_COLOURS = 2
VARIANTS = len(SIZES) * PRODUCT_COLOURS
DESCRIPTION_WORDS, VOCABULARY = 60, 20_000
EVENTS_PER_SKU = 5
WAREHOUSES, WAREHOUSE_UNITS = 2, 1_000_000
RANGE_SHARE, CORE_SHARE = 1 / 16, 1 / 100  # of the products: in one store, and in all but the outlet
SOLD_OUT_SHARE, RECOUNTED_SHARE = 0.05, 0.1  # of the stores' levels
TILLS_PER_STORE, SALES_PER_STORE = 4, 500
Row = Sequence[object]


@dataclasses.dataclass
class Location:
    id: str
    type: str
    latitude: float
    longitude: float
    channels: tuple[str, ...]
    products: Sequence[int]  # best sellers first


def sku_id(number: int) -> str:
    """The load generators use the same ids."""
    return f"sku-{number:06}"


def variants(product: int) -> range:
    return range(product * VARIANTS, (product + 1) * VARIANTS)


def zipf(count: int) -> list[float]:
    """Cumulative weights of `count` ranks."""
    return list(itertools.accumulate(1 / rank for rank in range(1, count + 1)))


def read(path: pathlib.Path) -> Iterator[list[str]]:
    """The rows after the header."""
    with path.open(encoding="utf-8", newline="") as file:
        yield from itertools.islice(csv.reader(file), 1, None)


def write(path: pathlib.Path, header: str, rows: Iterable[Row]) -> None:
    with path.open("w", encoding="utf-8", newline="") as file:
        file.write(header + "\n")
        csv.writer(file, lineterminator="\n").writerows(rows)


class Chain:
    """Products are numbered by falling demand. A chain of one store has no warehouse."""

    def __init__(self, directory: pathlib.Path, skus: int, stores: int, seed: int = 1) -> None:
        if not SKUS_MIN <= skus <= SKUS_MAX or stores < 1:
            raise ValueError(f"a chain needs {SKUS_MIN} to {SKUS_MAX} SKUs and at least one store")
        self.directory, self.seed = directory, seed
        self.product_count = skus // VARIANTS
        self.skus = self.product_count * VARIANTS
        self.demand = zipf(self.product_count)
        self.products: list[list[str]] = []  # the sample shop's catalogue, after generate()
        rng, everything = self.seeded("locations"), range(self.product_count)
        core = math.ceil(self.product_count * CORE_SHARE)
        carried = math.ceil(self.product_count * max(RANGE_SHARE, 1 / stores))

        def place(kind: str, number: int, channels: tuple[str, ...], products: Sequence[int]) -> Location:
            return Location(f"{kind}-{number:03}", kind, round(rng.uniform(47.5, 54.5), 4),
                            round(rng.uniform(6.5, 14.5), 4), channels, products)

        self.warehouses = [place("warehouse", number, ("web",), everything)
                           for number in range(WAREHOUSES if stores > 1 else 0)]
        self.stores = [place("store", number, ("store",) if number % 2 else ("store", "web"),
                             [*range(core), *sorted(rng.sample(everything[core:], carried - core))])
                       for number in range(stores)]
        self.outlet = self.stores[-1]
        self.outlet.products = sorted(rng.sample(everything, carried))
        self.locations = self.warehouses + self.stores

    def seeded(self, purpose: str) -> random.Random:
        return random.Random(f"{self.seed} {purpose}")

    def file(self, kind: str) -> pathlib.Path:
        return self.directory / f"{kind}.csv"

    def wanted(self, rng: random.Random, products: Sequence[int]) -> int:
        """The number of a SKU of these products, by Zipf demand."""
        rank = bisect(self.demand, rng.random() * self.demand[len(products) - 1])
        return rng.choice(variants(products[rank]))

    def generate(self, souk: str | pathlib.Path, today: datetime.date | None = None) -> None:
        self.directory.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=self.directory) as name:
            sample = pathlib.Path(name)
            subprocess.run([souk, "demo", "store", sample, "--seed", str(self.seed), "--skus", str(self.product_count),
                            "--customers", str(self.skus), "--events", str(self.skus * EVENTS_PER_SKU)],
                           check=True, stdout=subprocess.DEVNULL)
            self.products = list(read(sample / "catalog.csv"))
            shutil.move(sample / "customers.csv", self.file("customers"))
            write(self.file("events"),
                  "event_id,customer_id,visitor_id,kind,sku_id,session_id,quantity,price,currency,time,location_id",
                  self.events(sample / "events.csv", today or datetime.datetime.now(datetime.UTC).date()))
        write(self.file("locations"), "location_id,name,type,latitude,longitude,channels,time_zone",
              ((each.id, each.id.replace("-", " ").title(), each.type, each.latitude, each.longitude,
                ";".join(each.channels), "Europe/Berlin") for each in self.locations))
        write(self.file("products"), "product_id,name,brand,category,axes",
              ((product, name, brand, category, json.dumps({"colour": self.colours(product), "size": SIZES}))
               for product, name, _, brand, category, *_ in self.products))
        write(self.file("catalog"), "sku_id,product_id,name,state,brand,category,price,currency,options,description",
              self.catalog())
        write(self.file("stock"), "sku_id,location_id,on_hand", self.levels())
        write(self.file("snapshot"), "sku_id,location_id,on_hand", self.snapshot())
        write(self.file("tills"), "sku_id,location_id,delta,reason,reference", self.tills())

    def colours(self, product: str) -> list[str]:
        return self.seeded(product).sample(COLOURS, PRODUCT_COLOURS)

    def catalog(self) -> Iterator[Row]:
        """Descriptions have Zipf-distributed words: synthetic ones, and among them those of the names."""
        rng = self.seeded("descriptions")
        syllables = [first + second for first in "bdfgklmnprstvz" for second in "aeiou"]
        words = sorted({word for row in self.products for word in row[1].lower().split() if word.isalpha()})
        words += ["".join(rng.choices(syllables, k=rng.randint(2, 4))) for _ in range(VOCABULARY - len(words))]
        rng.shuffle(words)
        weights = zipf(len(words))
        for number, (product, name, *fields, _) in enumerate(self.products):
            description = " ".join(rng.choices(words, cum_weights=weights, k=DESCRIPTION_WORDS))
            for sku, (colour, size) in zip(variants(number), itertools.product(self.colours(product), SIZES)):
                yield sku_id(sku), product, name, *fields, json.dumps({"colour": colour, "size": size}), description

    def levels(self) -> Iterator[tuple[str, str, int]]:
        draw = self.seeded("stock").random
        ids = [[sku_id(sku) for sku in variants(product)] for product in range(self.product_count)]
        for location in self.locations:
            deep = location.type == "warehouse" or not self.warehouses
            for rank, product in enumerate(location.products, 1):
                for sku in ids[product]:
                    units = 0 if draw() < SOLD_OUT_SHARE else 10 + int(draw() * 30) + 400 // rank
                    yield sku, location.id, WAREHOUSE_UNITS if deep else units

    def snapshot(self) -> Iterator[Row]:
        draw = self.seeded("snapshot").random
        return ((sku, location, units + (draw() < RECOUNTED_SHARE)) for sku, location, units in self.levels())

    def tills(self) -> Iterator[Row]:
        """Sales of one unit, which together take at most half of a level."""
        rng = self.seeded("tills")
        sales = [(sku_id(self.wanted(rng, store.products)), store.id)
                 for _ in range(SALES_PER_STORE) for store in self.stores]
        sold = set(sales)
        left = {(sku, location): units // 2 for sku, location, units in self.levels() if (sku, location) in sold}
        for level in sales:
            if left[level]:
                left[level] -= 1
                yield *level, -1, "sale", f"till-{rng.randrange(TILLS_PER_STORE)}"

    def events(self, sample: pathlib.Path, today: datetime.date) -> Iterator[Row]:
        """The sample's sessions, ending yesterday. Each product's quantile of its department's events is mapped
        to the same quantile of a Zipf distribution, so products that were bought together still are."""
        counts: collections.Counter[str] = collections.Counter()
        days = set()
        for row in read(sample):
            counts[row[4]] += 1
            days.add(row[9][:10])
        shift = today - datetime.timedelta(1) - datetime.date.fromisoformat(max(days))
        moved = {day: str(datetime.date.fromisoformat(day) + shift) for day in days}
        departments = collections.defaultdict(list)
        for number, row in enumerate(self.products):
            departments[row[0].partition("-")[0]].append(number)
        spans = {}
        for members in departments.values():
            names = sorted((self.products[number][0] for number in members), key=lambda name: -counts[name])
            scale, start = self.demand[len(members) - 1] / max(sum(counts[name] for name in names), 1), 0
            for name in names:
                spans[name] = members, start * scale, counts[name] * scale
                start += counts[name]
        for event, customer, visitor, kind, name, session, quantity, _, currency, time, store in read(sample):
            actor = zlib.crc32((customer or visitor).encode())
            taste = zlib.crc32(name.encode(), actor)
            members, first, width = spans[name]
            product = members[bisect(self.demand, first + width * taste / 2**32)]
            yield (event, customer, visitor, kind, sku_id(variants(product)[taste % VARIANTS]), session, quantity,
                   self.products[product][5], currency, moved[time[:10]] + time[10:],
                   store and self.stores[actor % len(self.stores)].id)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("directory", type=pathlib.Path)
    parser.add_argument("--skus", type=int, default=FULL_SKUS, help=f"rounded down to a multiple of {VARIANTS} (%(default)s)")
    parser.add_argument("--stores", type=int, default=FULL_STORES, help="number of stores (%(default)s)")
    parser.add_argument("--seed", type=int, default=1, help="random seed (%(default)s)")
    parser.add_argument("--today", type=datetime.date.fromisoformat, help="the events end before this date (today)")
    parser.add_argument("--souk", default="souk", help="path of the souk program (%(default)s)")
    options = parser.parse_args()
    if not shutil.which(options.souk):
        parser.error(f"--souk: no program '{options.souk}'; give its path")
    try:
        chain = Chain(options.directory, options.skus, options.stores, options.seed)
    except ValueError as error:
        parser.error(str(error))
    chain.generate(options.souk, options.today)
    for kind in KINDS:
        print(f"souk import {kind} {chain.file(kind)}")


if __name__ == "__main__":
    main()
