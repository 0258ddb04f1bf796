# SPDX-License-Identifier: Apache-2.0
"""docs/orders.md"""
from typing import Any

from tour_node import check

CUSTOMER, VISITOR = "demo-noor", "demo-noor-phone"


def step(tour: Any) -> None:
    """A guest looks, logs in and orders; the order is her purchase, with no event sent"""
    souk = tour.souk
    sku = tour.free_levels(1)[0]["sku_id"]
    tour.show("events record view", sku, "--visitor", VISITOR)
    souk.ask("events", "record", "view", sku, "--visitor", VISITOR)
    tour.show("hold create", sku, "--visitor", VISITOR)
    hold = souk.ask("hold", "create", sku, "--visitor", VISITOR)["hold_id"]
    tour.show("customer link", CUSTOMER, VISITOR)
    souk.ask("customer", "link", CUSTOMER, VISITOR)
    tour.show("hold commit", hold, "--customer", CUSTOMER)
    souk.ask("hold", "commit", hold, "--customer", CUSTOMER)

    insights = souk.ask("customer", "insights", CUSTOMER)["customers"][0]
    check(insights["purchase_days"] == 1, f"the order is no purchase: {insights}")
    tour.show("rec", CUSTOMER, "--placement buy-again --stock none")
    answer = souk.ask("rec", CUSTOMER, "--placement", "buy-again", "--stock", "none")
    check(answer["items"][0]["sku_id"] == sku, f"buy again is {answer['items']}")
    tour.say(f"   Her next recommendation starts with what she ordered: {tour.name(sku)}.")

    souk.ask("events", "record", "impression", sku, "--customer", CUSTOMER, "--answer", answer["answer_id"])
    souk.ask("hold", "cancel", hold)
    tour.show("customer timeline", CUSTOMER)
    entries = souk.ask("customer", "timeline", CUSTOMER)["entries"]
    kinds = [each["kind"] for each in entries if each["kind"] != "variant"]
    check(kinds == ["recommendation", "order"], f"the timeline is {entries}")
    tour.say("   Customer service sees that recommendation, and the order, which she then cancelled.")
    souk.ask("customer", "erase", CUSTOMER, "--yes")
