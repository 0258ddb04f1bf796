# SPDX-License-Identifier: Apache-2.0
"""Forecast accuracy and service levels on public data below SOUK_DATA, through the public API.

Of carparts/carparts_first39.csv.xz, all but the last 12 months are streamed into a node as dated
sales, one month as one day; the last 12 judge the forecast. Of online_retail/online_retail.csv.xz,
each product's history up to each origin is streamed as a SKU of its own.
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

import service_level
from lib import Case, Peer, Sample, Unavailable
from lib.context import Context

TITLE = "demand forecasts: RMSSE on car parts, and service levels on Online Retail"
ROUNDS = 1
HORIZON = 12
STOCK = 1_000_000
LIMIT_S = 600
SMOKE_TRIALS = 500  # in a run of one second; all 13,000 take several minutes


def data_path(context: Context, *names: str) -> pathlib.Path:
    data = os.environ.get("SOUK_DATA") or os.path.join(context.source, "..", "shared", "data")
    path = pathlib.Path(data, *names)
    if not path.exists():
        raise Unavailable(f"no {path}; set SOUK_DATA")
    return path


def read_parts(context: Context) -> dict[str, list[int]]:
    """The parts without missing months whose training demand varies: RMSSE needs a scale."""
    path = data_path(context, "carparts", "carparts_first39.csv.xz")
    with lzma.open(path, "rt") as source:
        columns = list(zip(*csv.reader(source), strict=True))
    return {name: [int(cell) for cell in cells] for name, *cells in columns
            if all(cell.isdigit() for cell in cells) and len(set(cells[:-HORIZON])) > 1}


def rmsse(months: list[int], forecast: float) -> float:
    """Root mean squared scaled error, as in the M5 competition."""
    scale = statistics.fmean((b - a) ** 2 for a, b in pairwise(months[:-HORIZON]))
    return math.sqrt(statistics.fmean((y - forecast) ** 2 for y in months[-HORIZON:]) / scale)


def load(context: Context, node: str, histories: dict[str, list[int]]) -> Callable[..., dict]:
    """Starts a node with these daily sales, up to yesterday. Returns a function that takes a field
    and options of `souk stock forecast`, and gives that field for each SKU."""
    today = datetime.datetime.now(datetime.UTC).date()
    movements = ["sku_id,location_id,delta,reason,time"]
    for name, history in histories.items():
        days = [today - datetime.timedelta(back) for back in range(len(history), 0, -1)]
        movements.append(f"{name},depot,{STOCK},receipt,{days[0]}T00:00:00Z")
        movements += [f"{name},depot,{-sold},sale,{day}T12:00:00Z"
                      for day, sold in zip(days, history, strict=True) if sold]
    (context.folder / "movements.csv").write_text("\n".join(movements) + "\n")
    (context.folder / "skus.csv").write_text(
        "sku_id,name\n" + "".join(f"{name},{name}\n" for name in histories))
    _, port = context.node(context.folder / node)
    souk = [context.build / "bin" / "souk", "--address", f"127.0.0.1:{port}", "-o", "json"]
    for words in (["location", "put", "depot"],
                  ["import", "catalog", context.folder / "skus.csv"],
                  ["stock", "stream", context.folder / "movements.csv", "--source", "history"]):
        context.run_json([*souk, *words], LIMIT_S)

    def forecast(field: str, *options: str) -> dict[str, float]:
        rows = context.run_json([*souk, "stock", "forecast", *options], LIMIT_S)[0]["forecasts"]
        return {row["sku_id"]: float(row.get(field, 0)) for row in rows}

    return forecast


def service_cases(context: Context) -> list[Case]:
    trials = service_level.read_trials(data_path(context, "online_retail", "online_retail.csv.xz"))
    if context.seconds < 2:
        trials = dict(list(trials.items())[:SMOKE_TRIALS])
    forecast = load(context, "retail", {name: trial.history for name, trial in trials.items()})

    def case(lead_days: int, level: float) -> Case:
        def judge(targets: dict[str, float], side: str) -> Callable[[float], Sample]:
            scores = service_level.score(trials, targets, lead_days, level)
            context.say(f"{side}, {lead_days} days at {level}, {len(trials)} trials: "
                        + ", ".join(f"{key} {value:.4f}" for key, value in scores.items()))
            return lambda _seconds: Sample(scores["pinball"], extra=scores)

        ours = forecast("target_stock", "--lead-days", str(lead_days), "--service-level", str(level))
        normal = service_level.normal_targets(trials, lead_days, level)
        # At most a quarter more stock-outs than were asked for.
        return Case(name=f"retail, {lead_days} days at {level}", unit="pinball loss",
                    ours=judge(ours, "souk"), bar=f"achieved >= {1 - 1.25 * (1 - level):.4f}",
                    peers=[Peer("normal", judge(normal, "normal"), bar="ratio <= 1.0")])

    return [case(lead_days, level) for lead_days in (7, 28) for level in (0.9, 0.95, 0.99)]


def parts_cases(context: Context) -> list[Case]:
    parts = read_parts(context)
    histories = {name: months[:-HORIZON] for name, months in parts.items()}
    ours = load(context, "parts", histories)("daily_demand")

    def judge(forecast: Callable[[str], float]) -> Callable[[float], Sample]:
        return lambda _seconds: Sample(
            statistics.fmean(rmsse(months, forecast(name)) for name, months in parts.items()))

    naive = judge(lambda name: parts[name][-HORIZON - 1])
    mean = judge(lambda name: statistics.fmean(parts[name][:-HORIZON]))
    return [Case(name=f"{len(parts)} car parts", unit="RMSSE", ours=judge(lambda name: ours[name]),
                 peers=[Peer("naive", naive, bar="ratio <= 1.0"),
                        Peer("mean", mean, bar="ratio <= 1.0")])]


def start(context: Context) -> list[Case]:
    return parts_cases(context) + service_cases(context)
