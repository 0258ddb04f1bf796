# SPDX-License-Identifier: Apache-2.0
"""Carts for the load generators, in the format of bench/load/cart_set.h."""
import collections
import csv
import dataclasses
import lzma
import pathlib
import random

LINES_MAX = 200


@dataclasses.dataclass
class Cart:
    buyer: str
    lines: list[tuple[int, int]]  # key, quantity


def online_retail(path: pathlib.Path) -> list[Cart]:
    """The invoices for goods, in random order. An invoice without a customer gets its own, and
    one with more lines than a hold can have becomes several carts."""
    keys: dict[str, int] = {}
    invoices: dict[tuple[str, str], collections.Counter[int]] = collections.defaultdict(collections.Counter)
    with lzma.open(path, "rt", encoding="utf-8") as source:
        for row in csv.DictReader(source):
            if row["StockCode"][:5].isdigit() and int(row["Quantity"]) > 0:
                key = keys.setdefault(row["StockCode"].upper(), len(keys))
                buyer = row["CustomerID"].removesuffix(".0") or f"guest-{row['InvoiceNo']}"
                invoices[row["InvoiceNo"], buyer][key] += int(row["Quantity"])
    carts = [Cart(buyer, list(lines.items())[first:first + LINES_MAX])
             for (_, buyer), lines in invoices.items() for first in range(0, len(lines), LINES_MAX)]
    random.Random(1).shuffle(carts)
    return carts


def synthetic(count: int, keys: int) -> list[Cart]:
    chance = random.Random(1)
    return [Cart(f"buyer-{number}", [(key, 1) for key in chance.sample(range(keys), chance.randint(1, 8))])
            for number in range(count)]


def shortened(carts: list[Cart], lines_max: int) -> list[Cart]:
    """Each cart with its first 1 to `lines_max` lines."""
    chance = random.Random(2)
    return [Cart(cart.buyer, cart.lines[:chance.randint(1, lines_max)]) for cart in carts]


def with_item(carts: list[Cart], key: int) -> list[Cart]:
    """Each cart with one unit of `key` in place of a random line."""
    chance = random.Random(3)
    changed = [Cart(cart.buyer, list(cart.lines)) for cart in carts]
    for cart in changed:
        cart.lines[chance.randrange(len(cart.lines))] = (key, 1)
    return changed


def key_count(carts: list[Cart]) -> int:
    return 1 + max(key for cart in carts for key, _ in cart.lines)


def write(carts: list[Cart], path: pathlib.Path) -> pathlib.Path:
    path.write_text("".join(" ".join([cart.buyer, *(f"{key}:{units}" for key, units in cart.lines)]) + "\n"
                            for cart in carts), encoding="ascii")
    return path
