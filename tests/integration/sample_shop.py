# SPDX-License-Identifier: Apache-2.0
"""A small seeded shop, for comparing the recommendations of different clusters."""
import random
import time

SKUS = [f"S{number}" for number in range(30)]
# All but "new": the two stores did not get their SKUs in the same millisecond.
PLACEMENTS = "for-you session also-bought bought-together similar buy-again trending recently-viewed"
NOW = int(time.time())


def fill(node):
    chance = random.Random(1)
    node.UpsertLocation(location={"location_id": "a"})
    for number, sku in enumerate(SKUS):
        colour = {"name": "colour", "text": f"c{number % 4}"}
        node.UpsertSku(sku={"sku_id": sku, "name": sku, "brand": f"b{number % 3}",
                            "attributes": [colour]})
        node.SetStock(sku_id=sku, location_id="a", on_hand=number % 5)
    events = [
        {
            "event_id": f"e{visit}-{step}",
            "customer_id": f"c{visit % 50}",
            "kind": chance.choice(["EVENT_KIND_VIEW", "EVENT_KIND_PURCHASE"]),
            "sku_id": sku,
            "quantity": 1,
            "occurred_time": {"seconds": NOW - (200 - visit) * 20000 + step},
        }
        for visit in range(200)
        for step, sku in enumerate(chance.sample(SKUS, 4))
    ]
    assert node.RecordEvents(events=events).stored == len(events)


def shown(node, coverage=1, **question):
    answer = node.Recommend(count=8, **question)
    assert answer.coverage.fraction >= coverage and answer.items
    for item in answer.items:
        item.stock.ClearField("stamp")
    return list(answer.items)
