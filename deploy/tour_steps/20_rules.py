# SPDX-License-Identifier: Apache-2.0
"""docs/merchandising.md"""
from typing import Any

from tour_files import merchandising
from tour_node import check


def step(tour: Any) -> None:
    """A merchant names a placement, without a restart"""
    with merchandising(tour, {"placements": [{"name": "home", "extends": "trending"}]}):
        spec = tour.souk.ask("merchandising", "get")["spec"]
        check(spec["placements"][0]["name"] == "home", f"the document is {spec}")
