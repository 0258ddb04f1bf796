# SPDX-License-Identifier: Apache-2.0
"""What a search, and the source `words`, cost the server on a large catalogue."""
from __future__ import annotations

import itertools
import pathlib
import random
import time
from collections.abc import Callable
from typing import Any

import filters
import relevance
import session_files
from lib import Case, Sample, Unavailable
from lib.context import Context

VOCABULARY = 20_000
NAME_WORDS, DESCRIPTION_WORDS = 4, 8
VARIANTS = 4  # of each product; half of the SKUs have no product
SEARCH_BAR, FACETS_BAR = "ours <= 3000", "ours <= 6000"
FACETS = ["brand", "category", "attributes.colour"]
SYLLABLES = [first + second for first in "bdfgklmnprstvz" for second in "aeiou"]


def vocabulary() -> list[str]:
    """Most frequent first."""
    chance = random.Random(1)
    words = ("".join(chance.choices(SYLLABLES, k=3)) + "k" for _ in range(2 * VOCABULARY))
    return list(dict.fromkeys(words))[:VOCABULARY]


def write_catalogue(path: pathlib.Path, count: int, words: list[str]) -> None:
    """Word frequencies follow Zipf's law: the first is in 13% of the SKUs."""
    chance = random.Random(2)
    weights = list(itertools.accumulate(1 / (rank + 12) for rank in range(len(words))))
    with path.open("w", encoding="ascii") as out:
        out.write("sku_id,name,price,currency,description,product_id,brand,category,colour\n")
        for n in range(1, count + 1):
            first = n - n % VARIANTS if n // VARIANTS % 2 else n
            if first == n:
                drawn = chance.choices(words, cum_weights=weights, k=NAME_WORDS + DESCRIPTION_WORDS)
            out.write(f"{n},{' '.join(drawn[:NAME_WORDS])},{n % 90 + 1}.99,EUR,"
                      f"{' '.join(drawn[NAME_WORDS:])},{f'p{first}' if n // VARIANTS % 2 else ''},"
                      f"w{first % 199},x{first % 7} > y{first % 301},c{n % 11}\n")


def measure(store: filters.Store, *arguments: str) -> Callable[[float], Sample]:
    def run(seconds: float) -> Sample:
        cpu_s = store.context.cpu_s([store.process.pid])
        seen, _ = store.context.run_json(store.command(
            seconds, "--mix", "recommend", "--clients", filters.CLIENTS, "--deadline-ms", 60_000,
            *arguments))
        cpu_s = store.context.cpu_s([store.process.pid]) - cpu_s
        if seen["failed"] or not seen["ops"]:
            raise Unavailable(f"{seen['failed']} of {seen['ops']} recommendations failed")
        shown = seen["kinds"]["recommend"]["shown_mean"]
        if shown == 0:
            raise Unavailable("the responses are empty")
        cpu_us = cpu_s * 1e6 / (seen["ops"] + filters.CLIENTS)
        return Sample(cpu_us, cpu_us, extra={"shown": shown})
    return run


def measure_page(store: filters.Store, request: dict[str, Any]) -> Callable[[float], Sample]:
    """Through the HTTP API, as a storefront asks."""
    def run(seconds: float) -> Sample:
        shop = relevance.Storefront(store.context.folder / "souk-search")
        cpu_s, end, calls = store.context.cpu_s([store.process.pid]), time.monotonic() + seconds, 0
        while calls == 0 or time.monotonic() < end:
            answer = shop.recommend({**request, "sessionItems": [str(calls % 1000 + 1)]})
            calls += 1
        if "items" not in answer:
            raise Unavailable("the responses are empty")
        cpu_us = (store.context.cpu_s([store.process.pid]) - cpu_s) * 1e6 / calls
        return Sample(cpu_us, cpu_us, extra={"total": answer["total"]})
    return run


def cases(context: Context, short: bool) -> list[Case]:
    count = filters.SHORT_SKUS if short else filters.SKUS
    words = vocabulary()
    sessions = session_files.made_up(context, "search", count // filters.SKUS_PER_SESSION, count, 4,
                                     popular=0.8)
    files = {kind: context.folder / f"search-{kind}.csv" for kind in ("catalog", "stock")}
    write_catalogue(files["catalog"], count, words)
    files["stock"].write_text("sku_id,location_id,on_hand\n" +
                              "".join(f"{n},main,9\n" for n in range(1, count + 1)), encoding="ascii")
    store = filters.Store(context, context.build / "bin" / "soukd", "search", sessions, files, "--http-port", "0")
    searches = {"a word of 13% of the SKUs": ["--query", words[0]],
                "a word of 0.3%": ["--query", words[500]],
                "a word and a prefix": ["--query", f"{words[1]} {words[2][:3]}"],
                "a prefix of two letters": ["--query", words[0][:2]],
                "a prefix of one letter": ["--query", words[0][:1]],
                "five words, partial matches": ["--query", " ".join(words[n] for n in (3, 30, 100, 300, 900))],
                "two words and a typo": ["--query", f"{words[40][:2]}x{words[40][2:]} {words[5]}"],
                "a part of an id": ["--query", "123"],
                "a word and a price range": ["--query", words[0], "--filter", "price < 20"]}
    made = [Case(f"search, {name}", "us of CPU", measure(store, "--placement", "search", *arguments),
                 bar=SEARCH_BAR) for name, arguments in searches.items()]
    pages: dict[str, dict[str, Any]] = {
        "a word of 13% of the SKUs": {"query": words[0]},
        "a category of 14%": {"filter": "category = x1"},
        "that category by price, third page": {"filter": "category = x1", "sort": "price", "offset": 40}}
    made += [Case(f"three facets, {name}", "us of CPU", measure_page(store, {**request, "facets": FACETS}),
                  bar=FACETS_BAR) for name, request in pages.items()]
    made.append(Case("three facets, the whole catalogue", "us of CPU", measure_page(store, {"facets": FACETS})))
    return made + [Case(f"{name}, with words", "us of CPU", measure(store, "--placement", name))
                   for name in ("for-you", "similar")]
