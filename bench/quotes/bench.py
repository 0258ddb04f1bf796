# SPDX-License-Identifier: Apache-2.0
"""Server CPU per quote of ten lines, with totals and a token, under 1,000 active promotions.

In the mixed document, each promotion is for a SKU, a brand or a category, and the kinds of KINDS
take turns. In the other, every promotion applies to every line. The peer is the same quote on a
node without promotions.
"""
import random
from collections.abc import Callable
from typing import Any

from lib import Case, Peer, Sample, Unavailable
from lib.api import Node
from lib.context import Context

TITLE = "server CPU per ten-line quote under 1,000 promotions"
SKUS, BRANDS, CATEGORIES, CUSTOMERS = 1000, 200, 50, 200
PROMOTIONS, LINES, CALLERS = 1000, 10, 4
KINDS: list[Callable[[int], dict[str, Any]]] = [
    *[lambda number: {"percent": str(5 + number % 30)}] * 3,
    lambda number: {"amount": str(1 + number % 4), "currency": "EUR", "floor": "cost"},
    lambda number: {"percent": str(5 + number % 30), "segments": ["gold"]},
    lambda number: {"percent": "20", "codes": [f"CODE{number}"]},
    lambda number: {"percent": str(5 + number % 30), "limitTotal": 1000, "limitPerCustomer": 1},
    lambda _: {"steps": [{"items": "stock.available > 50", "percent": "10"},
                         {"items": "age_days > 90", "percent": "30"}]},
    lambda _: {"percent": "100", "buy": 2, "get": 1, "limitUnits": 1000},
    lambda _: {"orderAmount": "5", "minSubtotal": "50", "currency": "EUR", "stacking": "STACKING_STACK"},
]


def mixed(number: int, chance: random.Random) -> dict[str, Any]:
    items = chance.choice([f"sku_id = S{chance.randrange(SKUS)}", f"brand = b{chance.randrange(BRANDS)}",
                           f"category = c{chance.randrange(CATEGORIES)} AND price > 20"])
    return {"items": items, **KINDS[number % len(KINDS)](number)}


def overlapping(number: int, _: random.Random) -> dict[str, Any]:
    return {"items": f"price < {1000 + number}", "percent": f"{1 + number / 100:.2f}"}


def shop(context: Context, name: str, promotion: Callable[[int, random.Random], dict[str, Any]] | None) -> Node:
    node, chance = Node(context, name), random.Random(1)
    node.write("LocationService/UpsertLocation", location={"locationId": "a"})
    for sku in range(SKUS):
        node.write("CatalogService/UpsertSku", sku={
            "skuId": f"S{sku}", "brand": f"b{sku % BRANDS}", "categoryPath": [f"c{sku % CATEGORIES}"],
            "price": {"currency": "EUR", "units": 10 + sku % 90}, "cost": {"currency": "EUR", "units": 6}})
        node.write("StockService/SetStock", skuId=f"S{sku}", locationId="a", onHand=100)
    for customer in range(CUSTOMERS):
        node.write("CustomerService/UpsertCustomer", customer={
            "customerId": f"c{customer}", "attributes": [{"name": "gold", "flag": customer % 2 == 0}]})
    promotions = [{"name": f"p{each}", **promotion(each, chance)} for each in range(PROMOTIONS)] if promotion else []
    node.call("MerchandisingService/ApplyMerchandising", spec={
        "segments": [{"name": "gold", "when": "customer.attributes.gold = true"}], "promotions": promotions})
    sample = node.call("PriceService/QuotePrices", **cart(0))
    if any(each.get("promotion") for each in sample["prices"]) != bool(promotion):
        raise Unavailable(f"the quote is not discounted as expected: {sample}")
    return node


def cart(number: int) -> dict[str, Any]:
    chance = random.Random(number)
    lines = [{"sku_id": f"S{sku}", "quantity": chance.randint(1, 4)} for sku in chance.sample(range(SKUS), LINES)]
    return {"lines": lines, "customer_id": f"c{number}", "totals": True, "for_hold": True}


def side(node: Node) -> Callable[[float], Sample]:
    from souk.v1.price_pb2 import QuotePricesRequest

    bodies = [QuotePricesRequest(**cart(each)).SerializeToString() for each in range(CUSTOMERS)]
    callers = [node.caller("/souk.v1.PriceService/QuotePrices", bodies[each::CALLERS]) for each in range(CALLERS)]

    def run(seconds: float) -> Sample:
        sample = node.measure(callers, seconds)
        sample.extra["cpu_ms"] = 1000 / sample.value
        return sample

    return run


def start(context: Context) -> list[Case]:
    plain = Peer("souk, no promotions", side(shop(context, "plain", None)), bar="cpu_ms <= 1")
    return [Case(each.__name__, "quote/CPU s", side(shop(context, each.__name__, each)), [plain])
            for each in (mixed, overlapping)]
