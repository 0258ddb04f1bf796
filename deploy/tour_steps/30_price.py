# SPDX-License-Identifier: Apache-2.0
"""docs/pricing.md"""
from typing import Any

from tour_files import merchandising
from tour_node import check

SKU = "DEMO-EBOOK"


def step(tour: Any) -> None:
    """A promotion for the first customer only: quoted, frozen in a hold, and traced"""
    souk = tour.souk
    souk.ask("sku", "put", SKU, "--price", "20.00 EUR")
    souk.ask("sku", "tracking", SKU, "untracked")
    promotion = {"name": "early-bird", "percent": "25", "items": f"sku_id = {SKU}", "limitTotal": 1}
    with merchandising(tour, {"promotions": [promotion]}):
        tour.show(f"price quote {SKU} --for-hold")
        quote = souk.ask("price", "quote", SKU, "--for-hold")
        hold = souk.ask("hold", "create", SKU, "--quote", quote["quote_token"])
        check(hold["prices"][0]["offered_price"] == "15.00", f"the hold is {hold}")
        code, _, error = souk.run("hold", "create", SKU, "--quote", quote["quote_token"])
        check(code != 0 and "limit" in error, f"a second use ended with {code}: {error}")
        tour.show("price redemptions --promotion early-bird")
        used = souk.ask("price", "redemptions", "--promotion", "early-bird")["redemptions"]
        check([each["hold_id"] for each in used] == [hold["hold_id"]], f"the redemptions are {used}")
        souk.ask("hold", "release", hold["hold_id"])
    souk.ask("sku", "delete", SKU)
