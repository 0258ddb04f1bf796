# SPDX-License-Identifier: Apache-2.0
"""docs/pricing.md"""
from typing import Any

from tour_files import merchandising
from tour_node import check

SKU = "DEMO-EBOOK"


def step(tour: Any) -> None:
    """Prices: a promotion for the first customer only, a second currency, a code and totals"""
    souk = tour.souk
    souk.ask("sku", "put", SKU, "--price", "20.00 EUR")
    souk.ask("sku", "tracking", SKU, "untracked")
    promotion = {"name": "early-bird", "percent": "25", "items": f"sku_id = {SKU}", "limitTotal": 1}
    coupon = {"name": "coupon", "orderAmount": "5", "currency": "USD", "codes": ["HELLO"]}
    lists = [{"name": "us", "currency": "USD", "markets": ["us"]}]
    with merchandising(tour, {"promotions": [promotion, coupon], "priceLists": lists}):
        tour.show(f"price quote {SKU} --for-hold")
        quote = souk.ask("price", "quote", SKU, "--for-hold")
        hold = souk.ask("hold", "create", SKU, "--quote", quote["quote_token"])
        check(hold["prices"][0]["offered_price"] == "15.00", f"the hold is {hold}")
        code, _, error = souk.run("hold", "create", SKU, "--quote", quote["quote_token"])
        check(code != 0 and "limit" in error, f"a second use ended with {code}: {error}")
        tour.show("price redemptions --promotion early-bird")
        used = souk.ask("price", "redemptions", "--promotion", "early-bird")["redemptions"]
        check([each["hold_id"] for each in used] == [hold["hold_id"]], f"the redemptions are {used}")
        tour.show(f"price set {SKU} '24.00 USD' --list us")
        souk.ask("price", "set", SKU, "24.00 USD", "--list", "us")
        cart = ("price", "quote", f"{SKU}:2", "--market", "us", "--code", "HELLO", "--totals")
        tour.show(*cart)
        totals = souk.ask(*cart)["totals"]
        tour.say(f"   {totals['subtotal']} - {totals['discount']} = {totals['total']} {totals['currency']}")
        check((totals["total"], totals["currency"]) == ("43.00", "USD"), f"the totals are {totals}")
        souk.ask("hold", "release", hold["hold_id"])
    souk.ask("sku", "delete", SKU)
