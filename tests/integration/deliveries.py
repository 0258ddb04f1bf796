# SPDX-License-Identifier: Apache-2.0
"""The cases of deliveries.sh."""
import time

from buyers import split
from nodes import SKUS, frozen, given, lead_all, lines, once, refusal, run
from prices import Cluster
from stock_review import sell_daily

SOON = int(time.time()) + 86400
LATER = SOON + 86400


def expect(cluster, reference, sku, quantity, seconds):
    return cluster.UpsertDelivery(sku_id=sku, location_id="a", reference=reference, quantity=quantity,
                                  expected_time={"seconds": seconds})


def listed(cluster, token="", **filters):
    found = []
    while True:
        page = cluster.ListDeliveries(page_size=5, page_token=token, **filters)
        found += [(each.reference, each.sku_id) for each in page.deliveries]
        if not (token := page.next_page_token):
            return found


def promises(node, hold_id):
    return [line.promise_time.seconds for line in node.GetHold(hold_id=hold_id).hold.lines]


def every_node_gives_the_dates_of_lines_on_every_shard(cluster):
    cluster.UpsertLocation(location={"location_id": "a"})
    for sku in SKUS:
        cluster.UpsertSku(sku={"sku_id": sku})
        assert expect(cluster, "PO-1", sku, 1, SOON).created
        assert expect(cluster, "PO-2", sku, 2, LATER).level.incoming == 3
    first, second = (cluster.CreateHold(lines=lines(SKUS), allow_preorder=True).hold.hold_id for _ in range(2))
    for node in cluster.nodes:
        assert (promises(node, first), promises(node, second)) == ([SOON] * len(SKUS), [LATER] * len(SKUS))
        checked = node.CheckAvailability(lines=lines(SKUS), allow_preorder=True)
        assert checked.all_available
        assert {(each.backordered, each.promise_time.seconds) for each in checked.results} == {(1, LATER)}
        assert refusal(node.ReceiveDelivery, reference="PO-1", sku_id="S1", location_id="a",
                       quantity=2) == "FAILED_PRECONDITION"


def a_list_and_a_receipt_continue_across_a_split(cluster):
    node, key = cluster.nodes[0], once()
    page = cluster.ListDeliveries(page_size=1)
    assert cluster.ReceiveDelivery(reference="PO-1", **key).units == len(SKUS)
    expect(cluster, "PO-1", "S0", 1, LATER)
    split(node, 1)
    assert cluster.ReceiveDelivery(reference="PO-1", **key).units == len(SKUS)
    assert listed(cluster, reference="PO-1") == [("PO-1", "S0")]
    rest = listed(cluster, page.next_page_token)
    assert sorted(sku for reference, sku in rest if reference == "PO-2") == sorted(SKUS)
    assert [level.on_hand for level in cluster.ListStockLevels().levels] == [1] * len(SKUS)
    assert cluster.CancelDelivery(reference="PO-1").deliveries == 1
    assert refusal(cluster.CancelDelivery, reference="PO-1") == "NOT_FOUND"


def a_kit_has_the_date_of_its_last_part(cluster):
    node = cluster.nodes[0]
    for sku, seconds in ("LID", SOON), ("POT", LATER), ("TAG", None):
        cluster.UpsertSku(sku={"sku_id": sku})
        if seconds:
            expect(cluster, "PO-3", sku, 2, seconds)
    for parts, seconds in (["POT", "LID"], LATER), (["LID", "TAG", "POT"], 0):
        name = "-".join(parts)
        cluster.UpsertSku(sku={"sku_id": name, "kit": {"parts": [{"sku_id": sku, "quantity": 2} for sku in parts]}})
        result = node.CheckAvailability(lines=[{"sku_id": name, "quantity": 1}]).results[0]
        assert (result.backordered, result.promise_time.seconds) == (1, seconds), result


def a_kit_has_no_date_at_which_a_part_has_expired(cluster):
    def dates():
        kit = lines(["BREAKFAST"])
        checked = {node.CheckAvailability(lines=kit, allow_preorder=True).results[0].promise_time.seconds
                   for node in cluster.nodes}
        hold_id = cluster.CreateHold(lines=kit, allow_preorder=True).hold.hold_id
        held = {promises(node, hold_id)[0] for node in cluster.nodes}
        cluster.ReleaseHold(hold_id=hold_id)
        return checked | held

    cluster.UpsertSku(sku={"sku_id": "EGG", "lot_tracking": "LOT_TRACKING_LOTS"})
    cluster.UpsertSku(sku={"sku_id": "CUP"})
    parts = [{"sku_id": sku, "quantity": 1} for sku in ("EGG", "CUP")]
    cluster.UpsertSku(sku={"sku_id": "BREAKFAST", "kit": {"parts": parts}})
    cluster.AdjustStock(adjustment={"sku_id": "EGG", "location_id": "a", "quantity": 2, "lot": "x",
                                    "expire_time": {"seconds": SOON + 1}})
    expect(cluster, "PO-7", "CUP", 2, SOON)
    assert dates() == {SOON}
    earlier = cluster.CreateHold(lines=lines(["BREAKFAST"]), allow_preorder=True).hold.hold_id
    expect(cluster, "PO-7", "CUP", 2, LATER)
    checked = cluster.nodes[0].CheckAvailability(lines=lines(["BREAKFAST"]), allow_preorder=True)
    assert (checked.all_available, checked.results[0].failed_part_id) == (False, "EGG"), checked
    assert refusal(cluster.CreateHold, lines=lines(["BREAKFAST"]), allow_preorder=True) == "FAILED_PRECONDITION"
    assert promises(cluster.nodes[0], earlier)[0] == 0
    cluster.ReleaseHold(hold_id=earlier)
    expect(cluster, "PO-7", "EGG", 1, LATER + 60)
    assert dates() == {LATER + 60}


def a_receipt_without_a_quantity_takes_its_serial_numbers(cluster):
    cluster.UpsertSku(sku={"sku_id": "PHONE", "lot_tracking": "LOT_TRACKING_SERIALS"})
    expect(cluster, "PO-8", "PHONE", 3, SOON)
    for serials in ["s1", "s2"], ["s3"]:
        received = cluster.ReceiveDelivery(reference="PO-8", sku_id="PHONE", location_id="a", serials=serials)
        assert received.units == len(serials), received


def a_delivery_is_overdue_after_its_day(cluster):
    for days_ago in 0, 1:
        midnight = ((int(time.time()) + 60 * (1 - days_ago)) // 86400 - days_ago) * 86400
        expect(cluster, "PO-4", "TAG", 1, midnight)
        assert cluster.ListDeliveries(sku_id="TAG").deliveries[0].overdue == (days_ago == 1)
        result = cluster.nodes[1].CheckAvailability(lines=lines(["TAG"])).results[0]
        assert result.promise_time.seconds == (0 if days_ago else midnight)


def preorders_of_a_distant_delivery_are_not_reordered(cluster):
    cluster.UpsertSku(sku={"sku_id": "GAME"})
    expect(cluster, "PO-7", "GAME", 500, SOON + 60 * 86400)
    hold = cluster.CreateHold(lines=[{"sku_id": "GAME", "quantity": 300}], allow_preorder=True).hold
    cluster.CommitHold(hold_id=hold.hold_id)
    for delivered, missing in (500, 0), (200, 100):
        expect(cluster, "PO-7", "GAME", delivered, SOON + 60 * 86400)
        forecast = cluster.nodes[1].ForecastStock(sku_id="GAME").forecasts[0]
        assert forecast.reorder_quantity - forecast.target_stock == missing, forecast


def an_excess_has_its_lot_and_serial_numbers(cluster):
    cluster.UpsertSku(sku={"sku_id": "CAMERA", "lot_tracking": "LOT_TRACKING_SERIALS"})
    receipt = {"reference": "PO-8", "sku_id": "CAMERA", "location_id": "a", "lot": "L1", "allow_excess": True}
    expect(cluster, "PO-8", "CAMERA", 3, SOON)
    cluster.ReceiveDelivery(serials=["S1"], **receipt)
    for known in "S1", "S2":
        assert refusal(cluster.ReceiveDelivery, serials=["S2", "S3", known], **receipt) in ("ALREADY_EXISTS", "INVALID_ARGUMENT")
    assert cluster.ReceiveDelivery(serials=["S2", "S3", "S4"], **receipt).delivery.received == 4
    assert [(each.lot, each.on_hand, each.incoming) for each in cluster.ListLots(sku_id="CAMERA").lots] == [("L1", 4, 0)]


def a_distant_delivery_does_not_suppress_a_reorder(cluster):
    node = cluster.nodes[1]
    cluster.UpsertSku(sku={"sku_id": "SLOW"})
    sell_daily(node, "SLOW", 62, 2)
    expect(cluster, "PO-5", "SLOW", 3, SOON)
    expect(cluster, "PO-6", "SLOW", 500, SOON + 180 * 86400)
    forecasts = [node.ForecastStock(sku_id="SLOW", **where).forecasts[0] for where in ({}, {"location_id": "a"})]
    forecasts += [item.reorder for item in node.ReviewStock(kind="STOCK_REVIEW_KIND_REORDER").items
                  if item.sku_id == "SLOW"]
    assert [(each.incoming, each.target_stock - each.reorder_quantity) for each in forecasts] == [(3, 5)] * 3
    assert node.ForecastStock(sku_id="SLOW", lead_time_days=200).forecasts[0].incoming == 503


def deliveries_survive_their_leader(cluster):
    before = listed(cluster)
    lead_all(cluster.nodes[0], 3)
    with frozen(cluster.nodes[2]):
        assert listed(Cluster(cluster.nodes[:2])) == before


if __name__ == "__main__":
    everybody = Cluster(given())
    run(every_node_gives_the_dates_of_lines_on_every_shard, everybody)
    run(a_list_and_a_receipt_continue_across_a_split, everybody)
    run(a_kit_has_the_date_of_its_last_part, everybody)
    run(a_kit_has_no_date_at_which_a_part_has_expired, everybody)
    run(a_receipt_without_a_quantity_takes_its_serial_numbers, everybody)
    run(a_delivery_is_overdue_after_its_day, everybody)
    run(preorders_of_a_distant_delivery_are_not_reordered, everybody)
    run(an_excess_has_its_lot_and_serial_numbers, everybody)
    run(a_distant_delivery_does_not_suppress_a_reorder, everybody)
    run(deliveries_survive_their_leader, everybody)
