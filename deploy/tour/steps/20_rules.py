# SPDX-License-Identifier: Apache-2.0
"""Merchandising rules: docs/merchandising.md."""
from typing import Any

from tour_files import merchandising
from tour_node import check


def step(tour: Any) -> None:
    """A merchant pins one item and hides another on phones, without a restart"""
    items = tour.recommended("--placement", "trending", "--count", 20)
    before = [item["sku_id"] for item in items]
    spec = {"placements": [{"name": "home", "extends": "trending"}],
            "rules": [{"name": "campaign", "items": f'sku_id = "{before[-1]}"', "pin": 1},
                      {"name": "not-on-phones", "when": "context.device = mobile",
                       "items": f'sku_id = "{before[0]}"', "exclude": True}]}
    with merchandising(tour, spec):
        tour.show("rec --placement home --device mobile --count 3")
        answer = tour.souk.ask("rec", "--placement", "home", "--device", "mobile", "--count", 3)
    shown = [item["sku_id"] for item in answer["items"]]
    check(shown[0] == before[-1] and before[0] not in shown, f"{shown} after {before}")
    acted = [rule["rule"] for rule in answer["rules"]]
    check(acted == ["campaign", "not-on-phones"], f"the rules that acted are {acted}")
    for item in answer["items"]:
        tour.say(f"     {item['rank']}. {item.get('name', item['sku_id'])} - {item['because']}")
    tour.say(f"   {items[0].get('name', before[0])} was first; the response names the rule that hid it.")
