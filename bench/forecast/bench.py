# SPDX-License-Identifier: Apache-2.0
"""Forecast accuracy on the monthly demand of car parts, through the public API.

Reads carparts/carparts_first39.csv.xz below SOUK_DATA. All but the last 12 months are streamed
into a node as dated sales, one month as one day; the last 12 judge the forecast.
"""
import csv
import datetime
import lzma
import math
import os
import pathlib
import statistics
from collections.abc import Callable
from itertools import pairwise

from lib import Case, Peer, Sample, Unavailable
from lib.context import Context

TITLE = "demand forecasts: RMSSE on car parts, beside the naive and mean forecasts"
ROUNDS = 1
HORIZON = 12
STOCK = 1_000_000
LIMIT_S = 600


def read_parts(context: Context) -> dict[str, list[int]]:
    """The parts without missing months whose training demand varies: RMSSE needs a scale."""
    data = os.environ.get("SOUK_DATA") or os.path.join(context.source, "..", "shared", "data")
    path = pathlib.Path(data, "carparts", "carparts_first39.csv.xz")
    if not path.exists():
        raise Unavailable(f"no {path}; set SOUK_DATA")
    with lzma.open(path, "rt") as source:
        columns = list(zip(*csv.reader(source), strict=True))
    return {name: [int(cell) for cell in cells] for name, *cells in columns
            if all(cell.isdigit() for cell in cells) and len(set(cells[:-HORIZON])) > 1}


def rmsse(months: list[int], forecast: float) -> float:
    """Root mean squared scaled error, as in the M5 competition."""
    scale = statistics.fmean((b - a) ** 2 for a, b in pairwise(months[:-HORIZON]))
    return math.sqrt(statistics.fmean((y - forecast) ** 2 for y in months[-HORIZON:]) / scale)


def souk_forecasts(context: Context, parts: dict[str, list[int]]) -> dict[str, float]:
    today = datetime.datetime.now(datetime.UTC).date()
    movements = ["sku_id,location_id,delta,reason,time"]
    for name, months in parts.items():
        history = months[:-HORIZON]
        days = [today - datetime.timedelta(back) for back in range(len(history), 0, -1)]
        movements.append(f"{name},depot,{STOCK},receipt,{days[0]}T00:00:00Z")
        movements += [f"{name},depot,{-sold},sale,{day}T12:00:00Z"
                      for day, sold in zip(days, history, strict=True) if sold]
    (context.folder / "movements.csv").write_text("\n".join(movements) + "\n")
    (context.folder / "skus.csv").write_text(
        "sku_id,name\n" + "".join(f"{name},{name}\n" for name in parts))
    _, port = context.node(context.folder / "node")
    souk = [context.build / "bin" / "souk", "--address", f"127.0.0.1:{port}", "-o", "json"]
    for words in (["location", "put", "depot"],
                  ["import", "catalog", context.folder / "skus.csv"],
                  ["stock", "stream", context.folder / "movements.csv", "--source", "history"]):
        context.run_json([*souk, *words], LIMIT_S)
    rows = context.run_json([*souk, "stock", "forecast"], LIMIT_S)[0]["forecasts"]
    return {row["sku_id"]: row["daily_demand"] for row in rows}


def start(context: Context) -> list[Case]:
    parts = read_parts(context)
    ours = souk_forecasts(context, parts)

    def judge(forecast: Callable[[str], float]) -> Callable[[float], Sample]:
        return lambda _seconds: Sample(
            statistics.fmean(rmsse(months, forecast(name)) for name, months in parts.items()))

    naive = judge(lambda name: parts[name][-HORIZON - 1])
    mean = judge(lambda name: statistics.fmean(parts[name][:-HORIZON]))
    return [Case(name=f"{len(parts)} car parts", unit="RMSSE", ours=judge(lambda name: ours[name]),
                 peers=[Peer("naive", naive, bar="ratio <= 1.0"),
                        Peer("mean", mean, bar="ratio <= 1.0")])]
