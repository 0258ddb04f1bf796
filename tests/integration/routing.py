# SPDX-License-Identifier: Apache-2.0
"""The cases of routing.sh."""
from nodes import SKUS, given, once, refusal, run, until
from prices import Cluster, apply, quote

CART = SKUS[:6]


def places(hold):
    return {line.location_id for line in hold.lines if line.granted}


def planned(cluster, **fields):
    lines = fields.pop("lines", [{"sku_id": sku, "quantity": 2} for sku in CART])
    return cluster.CreateHold(lines=lines, fewest_parcels=True, **fields).hold


def route(cluster, location, **routing):
    cluster.UpsertLocation(location={"location_id": location, "routing": routing})


def stock_up(cluster):
    """a and b each have much of half the cart, and c and d two units of all of it."""
    for location in "abcd":
        cluster.UpsertLocation(location={"location_id": location})
    for i, sku in enumerate(CART):
        cluster.UpsertSku(sku={"sku_id": sku, "price": {"currency": "EUR", "units": 10}})
        for location, units in ("ab"[i % 2], 100), ("c", 2), ("d", 2):
            cluster.SetStock(sku_id=sku, location_id=location, on_hand=units)


def one_location_that_has_everything_sends_one_parcel(cluster):
    route(cluster, "d", priority=1)
    cluster.UpsertLocation(location={"location_id": "d", "name": "from an older client"})
    assert cluster.GetLocation(location_id="d").location.routing.priority == 1
    key = once()
    first = planned(cluster, **key)
    assert places(first) == {"d"}
    assert planned(cluster, **key).hold_id == first.hold_id  # although the plan would differ now
    again = planned(cluster, replaces=[first.hold_id])
    second, third = planned(cluster), planned(cluster)
    assert (places(again), places(second), places(third)) == ({"d"}, {"c"}, {"a", "b"})
    for hold in again, second, third:
        cluster.ReleaseHold(hold_id=hold.hold_id)
    named = planned(cluster, lines=[{"sku_id": CART[0], "quantity": 1, "location_id": "c"},
                                    {"sku_id": CART[1], "quantity": 1}])
    assert places(named) == {"c"}
    cluster.ReleaseHold(hold_id=named.hold_id)
    batch = cluster.nodes[0].BatchCreateHolds(
        requests=[dict(once(), lines=[{"sku_id": CART[0], "quantity": 1}], fewest_parcels=True)])
    assert "only CreateHold" in batch.results[0].status.message


def disabled_and_transit_units_are_not_offered(cluster):
    node = cluster.nodes[1]
    cluster.UpsertLocation(location={"location_id": "truck", "type": "LOCATION_TYPE_TRANSIT"})
    cluster.UpsertSku(sku={"sku_id": "RARE"})
    cluster.SetStock(sku_id="RARE", location_id="truck", on_hand=500)
    cluster.SetStock(sku_id="RARE", location_id="a", on_hand=5)

    def offered():
        available = node.CheckAvailability(lines=[{"sku_id": "RARE", "quantity": 1}]).results[0].available
        items = node.Recommend(visitor_id="v", placement="new", count=50).items
        return available, "RARE" in [item.sku_id for item in items]

    until(lambda: offered() == (5, True))
    route(cluster, "a", disabled=True)
    assert offered() == (0, False)
    assert refusal(node.CreateHold, lines=[{"sku_id": "RARE", "quantity": 1}]) == "FAILED_PRECONDITION"
    route(cluster, "a")
    assert offered() == (5, True)


def a_moved_order_keeps_its_price_and_is_one_purchase(cluster):
    route(cluster, "d")
    apply(cluster, promotions=[{"name": "once", "percent": "50", "limit_per_customer": 1}])
    token = quote(cluster, CART[:2], customer_id="ann").quote_token
    lines = [{"sku_id": sku, "quantity": 1} for sku in CART[:2]]
    held = cluster.CreateHold(lines=lines, quote_token=token).hold.hold_id
    cluster.CommitHold(hold_id=held, buyer={"customer_id": "ann"})
    assert places(cluster.MoveHold(hold_id=held, to_location_id="c").hold) == {"c"}
    cluster.FulfilHold(hold_id=held)
    cluster.UndoShipment(hold_id=held)
    cluster.FulfilHold(hold_id=held)
    assert cluster.GetInsights(customer_id="ann").insights.spend[0].total.units == 10
    assert not quote(cluster, CART[:1], customer_id="ann").prices[0].promotion


def a_kit_is_sold_through_its_parts(cluster):
    node = cluster.nodes[2]
    parts = [{"sku_id": "RARE", "quantity": 2}, *({"sku_id": sku, "quantity": 1} for sku in CART[:3])]
    cluster.UpsertSku(sku={"sku_id": "BOX", "price": {"currency": "EUR", "units": 30}, "kit": {"parts": parts}})
    cluster.UpsertSku(sku={"sku_id": "BOX", "price": {"currency": "EUR", "units": 30}})  # an older client
    box = [{"sku_id": "BOX", "quantity": 1}]

    def offered():
        items = node.Recommend(visitor_id="v", placement="new", count=50).items
        return node.CheckAvailability(lines=box).results[0].available, "BOX" in [item.sku_id for item in items]

    until(lambda: offered() == (2, True))
    key, token = once(), quote(cluster, ["BOX"], customer_id="bob").quote_token
    first = cluster.CreateHold(lines=box, quote_token=token, fewest_parcels=True, **key).hold
    assert [line.kit_sku_id for line in first.lines] == ["", "BOX", "BOX", "BOX", "BOX"]
    assert cluster.CreateHold(lines=box, quote_token=token, fewest_parcels=True, **key).hold == first
    batch = node.BatchCreateHolds(requests=[dict(once(), lines=box) for _ in range(2)])
    assert sorted(result.status.reason for result in batch.results) == ["", "INSUFFICIENT_STOCK"], batch
    assert offered() == (0, False)
    assert "'RARE'" in node.CheckAvailability(lines=box).results[0].status.message
    cluster.CommitHold(hold_id=first.hold_id, buyer={"customer_id": "bob"})
    cluster.SetStock(sku_id="RARE", location_id="a", on_hand=6)
    cluster.EditHold(hold_id=first.hold_id, lines=box)
    cluster.FulfilHold(hold_id=first.hold_id)
    assert cluster.GetInsights(customer_id="bob").insights.spend[0].total.units == 15 + 30
    assert node.GetStockLevel(sku_id="RARE", location_id="a").level.on_hand == 2


if __name__ == "__main__":
    everybody = Cluster(given())
    stock_up(everybody)
    run(one_location_that_has_everything_sends_one_parcel, everybody)
    run(disabled_and_transit_units_are_not_offered, everybody)
    run(a_moved_order_keeps_its_price_and_is_one_purchase, everybody)
    run(a_kit_is_sold_through_its_parts, everybody)
