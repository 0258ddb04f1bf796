# SPDX-License-Identifier: Apache-2.0
"""docs/segments.md and docs/triggers.md"""
from typing import Any

from tour_files import merchandising
from tour_node import check


def step(tour: Any) -> None:
    """A new customer leaves a cart: she joins a segment, and a trigger fires"""
    souk, sku = tour.souk, tour.free_levels(1)[0]["sku_id"]
    when = "customer.purchase_days = 0 AND customer.funnel_stage = CART"
    with merchandising(tour, {"segments": [{"name": "first-cart", "when": when}],
                              "triggers": {"abandonedCartDuration": "100ms", "scanDuration": "100ms"}}):
        souk.ask("customer", "consent", "mia", "marketing", "granted")
        souk.ask("events", "record", "cart_add", sku, "--customer", "mia")
        tour.show("segment of mia")
        found = souk.ask("segment", "of", "mia")["segments"]
        check(found == ["first-cart"], f"mia is in {found}")
        tour.show("trigger watch")
        with souk.begin("trigger", "watch") as next_line:
            while (trigger := next_line())["customer_id"] != "mia":
                pass
        check((trigger["kind"], trigger["sku_ids"]) == ("ABANDONED_CART", [sku]), f"got {trigger}")
        tour.say(f"   Mia is in first-cart, and her {tour.name(sku)} is worth a reminder.")
        souk.ask("customer", "erase", "mia", "--yes")
