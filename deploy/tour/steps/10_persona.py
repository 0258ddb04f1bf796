# SPDX-License-Identifier: Apache-2.0
"""docs/customers.md and docs/insights.md"""
from typing import Any

from tour_node import check

CUSTOMER, VISITOR = "demo-ida", "demo-ida-phone"


def step(tour: Any) -> None:
    """A visitor logs in, shops for her daughter and sets a preference"""
    def shown(*options: str) -> list[str]:
        answer = tour.souk.ask("rec", CUSTOMER, "--placement", "buy-again", "--stock", "none", *options)
        return [item["sku_id"] for item in answer["items"]]

    own, gift = (level["sku_id"] for level in tour.free_levels(2))
    tour.souk.ask("events", "record", "purchase", own, "--visitor", VISITOR, "--price", "12.50 EUR")
    tour.show("customer link", CUSTOMER, VISITOR)
    tour.souk.ask("customer", "link", CUSTOMER, VISITOR)
    tour.show("events record purchase", gift, "--customer", CUSTOMER, "--profile mia")
    tour.souk.ask("events", "record", "purchase", gift, "--customer", CUSTOMER, "--profile", "mia")
    check(shown()[0] == own, "the guest purchase did not follow the login")
    check(shown("--profile", "mia")[0] == gift, "the sub-profile lacks its own history")
    tour.say(f"   Buy again starts with her guest purchase {own}, and for Mia with {gift}.")

    tour.show("customer prefer", CUSTOMER, "enough", f"'sku_id = \"{own}\"' --never")
    tour.souk.ask("customer", "prefer", CUSTOMER, "enough", f'sku_id = "{own}"', "--never")
    check(own not in shown(), "an item is shown against her preference")

    tour.show("customer insights", CUSTOMER)
    insights = tour.souk.ask("customer", "insights", CUSTOMER)["customers"][0]
    spend = insights["spend"][0]
    check(float(spend["total"]) == 12.5, f"the insights are {insights}")
    tour.say(f"     spent {spend['total']} EUR, churn risk {insights['churn_risk']:.2f}, "
             f"lifetime value {spend['lifetime_value']} EUR")

    proof = tour.souk.ask("customer", "erase", CUSTOMER, "--yes")
    check(proof["events_removed"] == 2, f"the erasure removed {proof['events_removed']} events")
    tour.say("   Erasing the customer also erased the visitor and the sub-profile.")
