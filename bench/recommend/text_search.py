# SPDX-License-Identifier: Apache-2.0
"""What a search, and the source `words`, cost the server on a large catalogue."""
from __future__ import annotations

import itertools
import pathlib
import random
from collections.abc import Callable

import filters
import session_files
from lib import Case, Sample, Unavailable
from lib.context import Context

VOCABULARY = 20_000
NAME_WORDS, DESCRIPTION_WORDS = 4, 8
SEARCH_BAR = "ours <= 2000"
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
        out.write("sku_id,name,price,currency,description\n")
        for n in range(1, count + 1):
            drawn = chance.choices(words, cum_weights=weights, k=NAME_WORDS + DESCRIPTION_WORDS)
            out.write(f"{n},{' '.join(drawn[:NAME_WORDS])},{n % 90 + 1}.99,EUR,"
                      f"{' '.join(drawn[NAME_WORDS:])}\n")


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


def cases(context: Context, short: bool) -> list[Case]:
    count = filters.SHORT_SKUS if short else filters.SKUS
    words = vocabulary()
    sessions = session_files.made_up(context, "search", count // filters.SKUS_PER_SESSION, count, 4,
                                     popular=0.8)
    files = {kind: context.folder / f"search-{kind}.csv" for kind in ("catalog", "stock")}
    write_catalogue(files["catalog"], count, words)
    files["stock"].write_text("sku_id,location_id,on_hand\n" +
                              "".join(f"{n},main,9\n" for n in range(1, count + 1)), encoding="ascii")
    store = filters.Store(context, context.build / "bin" / "soukd", "search", sessions, files)
    searches = {"a word of 13% of the SKUs": ["--query", words[0]],
                "a word of 0.3%": ["--query", words[500]],
                "a word and a prefix": ["--query", f"{words[1]} {words[2][:3]}"],
                "a prefix of two letters": ["--query", words[0][:2]],
                "a prefix of one letter": ["--query", words[0][:1]],
                "a part of an id": ["--query", "123"],
                "a word and a price range": ["--query", words[0], "--filter", "price < 20"]}
    made = [Case(f"search, {name}", "us of CPU", measure(store, "--placement", "search", *arguments),
                 bar=SEARCH_BAR) for name, arguments in searches.items()]
    return made + [Case(f"{name}, with words", "us of CPU", measure(store, "--placement", name))
                   for name in ("for-you", "similar")]
