# SPDX-License-Identifier: Apache-2.0
"""The cases of lots.sh."""
import time

from buyers import split
from nodes import SKUS, given, lines, refusal, run, until
from prices import Cluster

DAY_S = 86400
SOON = {"seconds": int(time.time()) + DAY_S}
LATER = {"seconds": SOON["seconds"] + DAY_S}


def receive(cluster, sku, quantity, **units):
    return cluster.AdjustStock(adjustment={"sku_id": sku, "location_id": "a", "quantity": quantity, **units})


def listed(cluster, token="", **filters):
    found = []
    while True:
        page = cluster.ListLots(page_size=5, page_token=token, **filters)
        found += page.lots
        if not (token := page.next_page_token):
            return found


def units(cluster, sku):
    return [(each.location_id, each.lot, each.on_hand, each.incoming) for each in listed(cluster, sku_id=sku)]


def sell(cluster, wanted, **fields):
    hold_id = cluster.CreateHold(lines=wanted, **fields).hold.hold_id
    cluster.CommitHold(hold_id=hold_id)
    return hold_id


def an_order_ships_the_first_to_expire_and_a_recall_finds_its_buyer(cluster):
    for location in "ab":
        cluster.UpsertLocation(location={"location_id": location})
    for sku in SKUS:
        cluster.UpsertSku(sku={"sku_id": sku, "lot_tracking": "LOT_TRACKING_LOTS"})
        delivery = {"sku_id": sku, "location_id": "a", "reference": "PO"}
        cluster.UpsertDelivery(**delivery, quantity=6, expected_time=SOON)
        cluster.ReceiveDelivery(**delivery, quantity=5, lot="new", expire_time=LATER)
    stream = cluster.nodes[1].StreamStockUpdates()
    stream.ask("opened", open={"source_id": "wms"})
    updates = [{"sku_id": sku, "location_id": "a", "delta": 2, "lot": "old", "expire_time": SOON} for sku in SKUS]
    assert stream.ask("ack", batch={"first_sequence": 1, "updates": updates}).applied == len(SKUS)
    stream.outgoing.put(None)
    hold_id = sell(cluster, lines(SKUS), buyer={"customer_id": "ann"})
    wrong = [*lines(SKUS[:-1]), {**lines(SKUS)[-1], "lot": "other"}]
    assert refusal(cluster.nodes[0].FulfilHold, hold_id=hold_id, lines=wrong) == "FAILED_PRECONDITION"
    cluster.FulfilHold(hold_id=hold_id)
    for node in cluster.nodes:
        assert node.GetSku(sku_id="S0").sku.lot_tracking == 2
        assert sorted((each.sku_id, each.on_hand) for each in listed(node, lot="old")) == sorted(
            (sku, 1) for sku in SKUS)
    shipped = {each.hold_id for each in cluster.ListMovements(sku_id="S0", lot="old").movements} - {""}
    assert [each.customer_id for each in cluster.nodes[2].BatchGetBuyers(hold_ids=shipped).buyers] == ["ann"]


def lots_follow_a_transfer_and_a_count(cluster):
    cluster.MoveStock(sku_id="S0", from_location_id="a", to_location_id="b", to_bucket="STOCK_BUCKET_INCOMING",
                      quantity=2)
    assert units(cluster, "S0") == [("a", "new", 4, 0), ("a", "", 0, 1), ("b", "old", 0, 1), ("b", "new", 0, 1)]
    cluster.MoveStock(sku_id="S1", from_location_id="a", to_location_id="a", to_bucket="STOCK_BUCKET_QUALITY_CONTROL",
                      quantity=2, lot="new")
    cluster.StartCount(count_id="c", location_id="a")
    cluster.SubmitCount(count_id="c", lines=[{"sku_id": "S2", "counted": 4}, {"sku_id": "S3", "counted": 7}])
    cluster.CloseCount(count_id="c")
    assert units(cluster, "S2") == [("a", "new", 4, 0), ("a", "", 0, 1)]
    assert units(cluster, "S3") == [("a", "old", 1, 0), ("a", "new", 5, 0), ("a", "", 1, 1)]


def a_forecast_leaves_out_the_units_that_will_expire_unsold(cluster):
    now = int(time.time())
    cluster.UpsertSku(sku={"sku_id": "CREAM", "lot_tracking": "LOT_TRACKING_LOTS"})
    receive(cluster, "CREAM", 156, lot="old", expire_time={"seconds": now + 2 * DAY_S},
            occurred_time={"seconds": now - 29 * DAY_S})
    for days in range(28, 0, -1):
        receive(cluster, "CREAM", -2, reason="STOCK_REASON_SALE", occurred_time={"seconds": now - days * DAY_S})
    receive(cluster, "CREAM", 6, lot="new", expire_time={"seconds": now + 60 * DAY_S})
    for node in cluster.nodes:
        [level] = node.ForecastStock(sku_id="CREAM", location_id="a").forecasts
        assert (level.available, level.expiring, round(level.days_of_cover)) == (106, 96, 5), level
        assert level.reorder_quantity == level.target_stock - 10 > 0
        assert "CREAM" in [item.sku_id for item in node.ReviewStock(kind="STOCK_REVIEW_KIND_REORDER").items]


def an_undone_deduction_leaves_the_forecast_as_it_was(cluster):
    now = int(time.time())
    for sku, tracking in ("RICE", "LOT_TRACKING_NONE"), ("OATS", "LOT_TRACKING_LOTS"):
        cluster.UpsertSku(sku={"sku_id": sku, "lot_tracking": tracking})
        receive(cluster, sku, 100, occurred_time={"seconds": now - 11 * DAY_S})
        for days in range(10, 0, -1):
            receive(cluster, sku, -4, reason="STOCK_REASON_SALE", occurred_time={"seconds": now - days * DAY_S})
        order = sell(cluster, [{"sku_id": sku, "quantity": 20}])
        before = cluster.ForecastStock(sku_id=sku).forecasts[0]
        cluster.FulfilHold(hold_id=order, already_deducted=True)
        cluster.UndoShipment(hold_id=order, already_on_hand=True)
        cluster.FulfilHold(hold_id=order)
        assert cluster.ForecastStock(sku_id=sku).forecasts[0] == before and before.daily_demand > 3


def a_lot_expires_on_an_idle_shard_and_is_not_recommended(cluster):
    def offered():
        items = cluster.Recommend(visitor_id="v", placement="new", count=50).items
        available = cluster.nodes[1].CheckAvailability(lines=lines(["FISH"])).all_available
        return available, "FISH" in [each.sku_id for each in items]

    cluster.UpsertSku(sku={"sku_id": "FISH", "lot_tracking": "LOT_TRACKING_LOTS"})
    receive(cluster, "FISH", 3, lot="today", expire_time={"seconds": int(time.time()) + 2})
    until(lambda: listed(cluster, sku_id="FISH")[0].damaged == 3)
    until(lambda: offered() == (False, False))
    assert [each.lot for each in listed(cluster, expire_before_time=SOON)] == ["today"]
    receive(cluster, "FISH", 1, lot="tomorrow", expire_time=SOON)
    until(lambda: offered() == (True, True))


def a_serial_ships_once_and_a_list_continues_across_a_split(cluster):
    node = cluster.nodes[0]
    cluster.UpsertSku(sku={"sku_id": "PHONE", "lot_tracking": "LOT_TRACKING_SERIALS"})
    receive(cluster, "PHONE", 3, lot="x", expire_time=SOON, serials=["A", "B", "C"])
    receive(cluster, "PHONE", 1, serials=["D"])
    first, second = (sell(cluster, lines(["S4", "PHONE"])) for _ in range(2))
    named = [{"sku_id": "PHONE", "quantity": 1, "serials": ["A"]}]
    cluster.FulfilHold(hold_id=first, lines=named)
    before, page = listed(cluster), cluster.ListLots(page_size=1)
    split(node, 1)
    assert [*page.lots, *listed(cluster, page.next_page_token)] == before
    assert refusal(node.FulfilHold, hold_id=second, lines=named) == "NOT_FOUND"
    cluster.FulfilHold(hold_id=second)
    assert refusal(node.ReturnHold, hold_id=second, lines=named) == "FAILED_PRECONDITION"
    assert refusal(node.ReturnHold, hold_id=first, lines=[{**named[0], "lost": True}]) == "INVALID_ARGUMENT"
    cluster.ReturnHold(hold_id=second, lines=[{**named[0], "serials": ["B"], "inspect": True}])
    assert sorted((each.serial, each.quality_control) for each in listed(cluster, serials=True)) == [
        ("B", 1), ("C", 0), ("D", 0)]


if __name__ == "__main__":
    everybody = Cluster(given())
    run(an_order_ships_the_first_to_expire_and_a_recall_finds_its_buyer, everybody)
    run(lots_follow_a_transfer_and_a_count, everybody)
    run(a_forecast_leaves_out_the_units_that_will_expire_unsold, everybody)
    run(an_undone_deduction_leaves_the_forecast_as_it_was, everybody)
    run(a_lot_expires_on_an_idle_shard_and_is_not_recommended, everybody)
    run(a_serial_ships_once_and_a_list_continues_across_a_split, everybody)
