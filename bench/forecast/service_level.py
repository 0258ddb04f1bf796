# SPDX-License-Identifier: Apache-2.0
"""The service level that targets achieve on Online Retail, at rolling origins."""
import collections
import csv
import dataclasses
import datetime
import lzma
import pathlib
import statistics

FIRST_DAY = datetime.date(2010, 12, 1)
DAYS = 304
# The method's constants were chosen on earlier origins, whose outcomes end in May.
ORIGINS = (182, 213, 244, 275)
HISTORY_DAYS = 180
AGE_DAYS_MIN = 14


@dataclasses.dataclass
class Trial:
    history: list[int]
    future: list[int]


def read_trials(path: pathlib.Path) -> dict[str, Trial]:
    """Each product at each origin, if it sold in its history. Invoices that were cancelled on the
    same day are left out."""
    sales: dict[str, list[int]] = collections.defaultdict(lambda: [0] * DAYS)
    invoiced = set()
    with lzma.open(path, "rt") as source:
        for row in csv.DictReader(source):
            code, units = row["StockCode"], int(row["Quantity"])
            day = (datetime.date.fromisoformat(row["InvoiceDate"][:10]) - FIRST_DAY).days
            line = (code, row["CustomerID"], abs(units), day)
            if units > 0 and code[:5].isdigit():
                invoiced.add(line)
                sales[code][day] += units
            elif row["InvoiceNo"].startswith("C") and line in invoiced:
                invoiced.remove(line)
                sales[code][day] += units
    trials = {}
    for code, days in sales.items():
        launch = next((day for day, units in enumerate(days) if units), DAYS)
        for origin in ORIGINS:
            history = days[max(launch, origin - HISTORY_DAYS):origin]
            if len(history) >= AGE_DAYS_MIN and any(history):
                trials[f"{code}-{origin}"] = Trial(history, days[origin:])
    return trials


def score(trials: dict[str, Trial], targets: dict[str, float], lead_days: int,
          level: float) -> dict[str, float]:
    """Pinball loss charges `level` for each unit short and `1 - level` for each unit too many."""
    short = [sum(trial.future[:lead_days]) - targets[name] for name, trial in trials.items()]
    return {"achieved": statistics.fmean(units <= 0 for units in short),
            "mean_target": statistics.fmean(targets[name] for name in trials),
            "pinball": statistics.fmean(max(level * units, (level - 1) * units) for units in short)}


def normal_targets(trials: dict[str, Trial], lead_days: int, level: float) -> dict[str, float]:
    """The textbook rule: mean demand plus z standard deviations."""
    z = statistics.NormalDist().inv_cdf(level)
    targets = {}
    for name, trial in trials.items():
        mean = statistics.fmean(trial.history)
        variance = statistics.fmean((units - mean) ** 2 for units in trial.history)
        targets[name] = lead_days * mean + z * (lead_days * variance) ** 0.5
    return targets
