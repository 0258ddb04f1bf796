# SPDX-License-Identifier: Apache-2.0
"""Gives each item of a set five made-up sizes, and each actor one of them."""
import csv
import json
import pathlib
import zlib
from collections.abc import Iterable

SIZES = ("XS", "S", "M", "L", "XL")
Question = tuple[str, list[str], list[str], list[str]]


def size_of(actor: str, number: int) -> str:
    """A session has no actor, so its number decides."""
    return SIZES[zlib.crc32((actor or str(number)).encode()) % len(SIZES)]


def sized(items: Iterable[str], size: str) -> list[str]:
    return [f"{item}/{size}" for item in items]


def products(skus: list[str]) -> list[str]:
    return [sku.rpartition("/")[0] for sku in skus]


def questions(asked: list[Question]) -> list[Question]:
    sizes = (size_of(question[0], number) for number, question in enumerate(asked))
    return [(actor, sized(session, size), sized(excluded, size), sized(targets, size))
            for (actor, session, excluded, targets), size in zip(asked, sizes, strict=True)]


def share_in_size(asked: list[Question], answers: list[list[str]]) -> float:
    fits = [sku.endswith("/" + size_of(question[0], number))
            for number, (question, skus) in enumerate(zip(asked, answers, strict=True)) for sku in skus]
    return sum(fits) / max(len(fits), 1)


def write_events(trained: list[tuple[str, list[str]]], path: pathlib.Path) -> None:
    """As souk import sessions or histories reads them."""
    with path.open("w", encoding="utf-8") as out:
        for number, (actor, items) in enumerate(trained):
            customer = [actor.removeprefix("c:")] if actor else []
            out.write(" ".join(customer + sized(items, size_of(actor, number))) + "\n")


def write_catalogue(items: Iterable[str], attributes: dict[str, list[int]], folder: pathlib.Path) -> None:
    """Writes catalog.csv and stock.csv, with every size in stock."""
    with (folder / "catalog.csv").open("w", encoding="utf-8", newline="") as skus, \
            (folder / "stock.csv").open("w", encoding="utf-8", newline="") as levels:
        catalog, stock = csv.writer(skus), csv.writer(levels)
        catalog.writerow(["sku_id", "product_id", "state", "options", "attributes"])
        stock.writerow(["sku_id", "location_id", "on_hand"])
        for item in items:
            flags = json.dumps({f"attribute-{value}": True for value in attributes.get(item, [])})
            for size in SIZES:
                catalog.writerow([*sized([item], size), item, "active", json.dumps({"size": size}), flags])
                stock.writerow([*sized([item], size), "main", 1000000])
