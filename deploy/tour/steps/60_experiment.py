# SPDX-License-Identifier: Apache-2.0
"""docs/experiments.md"""
import collections
import json
import time
from typing import Any

from tour_files import merchandising
from tour_node import check

VISITORS = 200


def visits(assignments: list[dict[str, str]], answer: dict[str, Any]) -> list[dict[str, Any]]:
    """Every second visitor who sees the placement buys, and every eighth who does not."""
    events = []
    seen: collections.Counter[str] = collections.Counter()
    for each in assignments:
        shown = each["variant"] == "shown"
        seen[each["variant"]] += 1
        buys = seen[each["variant"]] % (2 if shown else 8) == 0
        source = {"answer_id": answer["answer_id"]}
        price = {"price": {"currency": "EUR", "units": 10 + seen[each["variant"]] % 7}}
        steps: list[tuple[str, bool, dict[str, Any]]] = [
            ("STORE_VISIT", True, {}), ("IMPRESSION", shown, source),
            ("CLICK", shown and buys, source), ("PURCHASE", buys, price)]
        for kind, happens, more in steps:
            if happens:
                events.append({"event_id": kind, "visitor_id": each["visitor_id"], **more,
                               "kind": f"EVENT_KIND_{kind}", "sku_id": answer["items"][0]["sku_id"]})
    return events


def step(tour: Any) -> None:
    """An experiment with a holdout shows what a placement earns"""
    souk, now = tour.souk, time.time()
    experiment = {"name": "home", "placement": "trending", "holdoutPercent": 50,
                  "startTime": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(now)),
                  "variants": [{"name": "shown"}]}
    with merchandising(tour, {"experiments": [experiment]}):
        assignments = souk.ask("experiment", "variant", "--visitor",
                               *(f"{now}-{number}" for number in range(VISITORS)))["assignments"]
        sample = {each["variant"]: each["visitor_id"] for each in assignments}
        answers = {variant: souk.ask("rec", "--visitor", visitor, "--placement", "trending")
                   for variant, visitor in sample.items()}
        check(not answers["holdout"]["items"], f"the holdout got {answers['holdout']}")
        souk.ask("call", "RecordEvents", json.dumps({"events": visits(assignments, answers["shown"])}))
        tour.show("report home --currency EUR")
        shown, holdout = (row["conversion"]
                          for row in souk.ask("report", "home", "--currency", "EUR")["rows"])
        check(holdout["versus_control"]["significant"], f"no difference between {shown} and {holdout}")
        tour.say(f"   Of {VISITORS} simulated visitors, {shown['value']:.0%} buy with recommendations and "
                 f"{holdout['value']:.0%} in the holdout (p < 0.05).")
