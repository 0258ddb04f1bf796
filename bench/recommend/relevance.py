# SPDX-License-Identifier: Apache-2.0
"""How well a search finds the products of Abt-Buy, beside SQLite's BM25."""
from __future__ import annotations

import csv
import http.client
import json
import lzma
import math
import os
import pathlib
import re
import sqlite3
from collections.abc import Callable
from typing import Any

from lib import Case, Peer, Sample, Unavailable
from lib.context import Context

TOP = 10
BARS = {"title": "ratio >= 1", "model": "ours >= 0.95"}
Rows = list[dict[str, str]]
Search = Callable[[str], list[str]]


class Storefront:
    """Calls Recommend through the HTTP API of the node with this data directory."""

    def __init__(self, folder: pathlib.Path) -> None:
        port = json.loads((folder / "ports.json").read_text())["http"]
        self.connection = http.client.HTTPConnection("127.0.0.1", port, timeout=60)

    def recommend(self, request: dict[str, Any]) -> dict[str, Any]:
        self.connection.request("POST", "/souk.v1.RecommendService/Recommend", json.dumps(request),
                                {"Content-Type": "application/json"})
        answer: dict[str, Any] = json.load(self.connection.getresponse())
        if answer.get("coverage", {}).get("fraction") != 1:
            raise Unavailable(f"{request} gave {str(answer)[:200]}")
        return answer


def souk(context: Context, catalogue: Rows) -> Search:
    folder, path = context.folder / "souk-relevance", context.folder / "relevance.jsonl"
    _, port = context.node(folder, ["--http-port", 0])
    path.write_text("".join(json.dumps({**row, "stock_tracking": "untracked"}) + "\n" for row in catalogue))
    context.run_json([context.build / "bin" / "souk", "--address", f"127.0.0.1:{port}", "import", "catalog", path,
                      "-o", "json"])
    shop = Storefront(folder)
    return lambda query: [item["skuId"] for item in shop.recommend({"query": query, "count": TOP}).get("items", [])]


def bm25(catalogue: Rows) -> Search:
    database = sqlite3.connect(":memory:")
    database.execute("CREATE VIRTUAL TABLE skus USING fts5(sku_id UNINDEXED, name, description, tokenize=porter)")
    database.executemany("INSERT INTO skus VALUES (:sku_id, :name, :description)", catalogue)
    return lambda query: [row[0] for row in database.execute(
        "SELECT sku_id FROM skus WHERE skus MATCH ? ORDER BY rank LIMIT ?",
        (" OR ".join(f'"{word}"' for word in re.findall(r"\w+", query)), TOP))]


def ndcg(found: list[str], right: list[str]) -> float:
    gains = [1 / math.log2(rank + 2) for rank in range(TOP)]
    return sum(gains[rank] for rank, sku in enumerate(found) if sku in right) / sum(gains[:len(right)])


def mean(values: list[float]) -> Callable[[float], Sample]:
    return lambda _seconds: Sample(sum(values) / len(values))


def read(path: pathlib.Path) -> Rows:
    with lzma.open(path, "rt", encoding="utf-8") as file:
        return list(csv.DictReader(file))


def cases(context: Context) -> list[Case]:
    data = pathlib.Path(os.environ.get("SOUK_DATA") or context.source / ".." / "shared" / "data") / "abt_buy"
    if not data.exists():
        context.say("relevance is left out: the data directory (SOUK_DATA) has no abt_buy")
        return []
    catalogue, queries = read(data / "catalog.csv.xz"), read(data / "queries.csv.xz")
    sides = [[(row, search(row["query"])) for row in queries] for search in (souk(context, catalogue), bm25(catalogue))]
    made = []
    for kind, bar in BARS.items():
        ours, peer = (mean([ndcg(found, row["sku_ids"].split(";")) for row, found in side if row["kind"] == kind])
                      for side in sides)
        made.append(Case(f"relevance, {kind} queries", "NDCG@10", ours, [Peer("SQLite BM25", peer, bar=bar)]))
    ours, peer = (mean([100.0 * (not found) for _, found in side]) for side in sides)
    return [*made, Case("relevance, empty results", "%", ours, [Peer("SQLite BM25", peer, bar="ours <= 2")])]
