# SPDX-License-Identifier: Apache-2.0
"""The cases of recorded.sh that use RecordOrder."""
import random
import time
from concurrent.futures import ThreadPoolExecutor

from buyers import SKU_TABLE, pages, split, timeline
from nodes import SKUS, given, lines, refusal, run, until
from prices import Cluster, apply, quote, stock_up

DAY = 86400


def euros(value):
    return {"currency": "EUR", "units": int(value), "nanos": round(value % 1 * 100) * 10**7}


def amount(money):
    return round(money.units + money.nanos / 1e9, 6)


def spend(cluster, customer):
    if refusal(cluster.GetInsights, customer_id=customer) == "NOT_FOUND":
        return 0
    return sum(amount(each.total) for each in cluster.GetInsights(customer_id=customer).insights.spend)


def events(cluster, customer):
    found = [each for each in pages(cluster.ListEvents, "events", identify=True) if each.customer_id == customer]
    assert found
    return found


def ago(seconds):
    return {"seconds": int(time.time()) - seconds}


def sell(cluster, sku, price, units=100, **fields):
    cluster.UpsertSku(sku={"sku_id": sku, "price": euros(price), **fields})
    cluster.SetStock(sku_id=sku, location_id="a", on_hand=units, occurred_time=ago(DAY))


def state(cluster, number, version, stated, options=None, **fields):
    order = {"source": "shop", "order_number": number, "version": version, "lines": stated,
             "update_time": ago(0), **fields}
    return cluster.RecordOrder(order=order, **options or {})


def line(sku, quantity=1, **fields):
    return {"reference": "line-" + sku, "sku_id": sku, "quantity": quantity, **fields}


def books(cluster, sku):
    level = cluster.GetStockLevel(sku_id=sku, location_id="a").level
    return level.on_hand, level.held, level.committed


def eight_paid_orders_on_three_units_take_the_next_receipt(cluster):
    sell(cluster, "RARE", 10, 3)
    assert [state(cluster, f"rare-{i}", 1, [line("RARE")]).backordered for i in range(8)] == [0] * 3 + [1] * 5
    cluster.AdjustStock(adjustment={"sku_id": "RARE", "location_id": "a", "quantity": 5})
    assert refusal(cluster.CreateHold, lines=lines(["RARE"])) == "FAILED_PRECONDITION"
    until(lambda: cluster.GetOrder(source="shop", order_number="rare-7").order.lines[0].backordered == 0)
    assert refusal(cluster.GetOrder, source="till", order_number="rare-7") == "NOT_FOUND"


def a_payment_settles_after_its_hold_has_expired(cluster):
    sell(cluster, "LAST", 10, 1)
    late = cluster.CreateHold(lines=lines(["LAST", "S0", "S1"]), ttl={"seconds": 1}).hold.hold_id
    until(lambda: books(cluster, "LAST") == (1, 0, 0))
    other = cluster.CreateHold(lines=lines(["LAST"])).hold.hold_id
    cluster.CommitHold(hold_id=other)
    response = state(cluster, "late", 1, [line(sku) for sku in ("S1", "LAST", "S0")], hold_id=late)
    assert (response.order.hold_id, response.backordered) == (late, 1)
    assert cluster.GetHold(hold_id=other).hold.lines[0].backordered == 0


def a_hold_that_comes_second_is_released(cluster):
    sell(cluster, "TWICE", 10, 5)
    held = cluster.CreateHold(lines=lines(["TWICE"])).hold.hold_id
    state(cluster, "twice", 2, [line("TWICE")])
    state(cluster, "twice", 1, [line("TWICE")], hold_id=held)
    assert books(cluster, "TWICE") == (5, 0, 1)


def mistakes_and_comparisons_change_nothing(cluster):
    sell(cluster, "SAFE", 10, 5)
    for wrong, code in ((line("NONE"), "NOT_FOUND"), (line("S0", location_id="none"), "NOT_FOUND"),
                        (line("S0", shipped=2), "INVALID_ARGUMENT"), (line("S0", returned=1), "INVALID_ARGUMENT"),
                        (line("S0", total=euros(1), refund=euros(2)), "INVALID_ARGUMENT")):
        assert refusal(state, cluster=cluster, number="safe", version=1, stated=[line("SAFE"), wrong]) == code, wrong
    assert not state(cluster, "safe", 1, [line("SAFE")], {"compare_only": True}).HasField("order")
    assert books(cluster, "SAFE") == (5, 0, 0)
    order = state(cluster, "safe", 1, [line("SAFE", 2, total=euros(15))]).order
    cluster.CancelHold(hold_id=order.hold_id, lines=lines(["SAFE"]))
    found = state(cluster, "safe", 1, [line("SAFE", 2, total=euros(15))], {"compare_only": True}).differences
    assert [(each.field, each.stored, each.stated) for each in found] == [
        ("cancelled", "1", "0"), ("refund", "7.50 EUR", "0.00 EUR")], found
    assert books(cluster, "SAFE") == (5, 0, 1)
    state(cluster, "safe", 1, [line("SAFE", 2, total=euros(15))], {"overwrite": True})
    assert books(cluster, "SAFE") == (5, 0, 2)


def a_later_version_swaps_a_variant(cluster):
    cluster.UpsertProduct(product={"product_id": "TEE", "name": "Tee", "axes": [{"name": "size", "values": ["M", "L"]}]})
    for made in cluster.GenerateSkus(product_id="TEE", code_template="TEE-{size}").skus:
        cluster.SetStock(sku_id=made.sku.sku_id, location_id="a", on_hand=2, occurred_time=ago(DAY))
    assert refusal(state, cluster=cluster, number="tee", version=1, stated=[line("TEE")]) == "NOT_FOUND"
    for version, sku in enumerate(("TEE-M", "TEE-L"), 1):
        state(cluster, "tee", version, [line(sku, reference="1", total=euros(20 + version))], buyer={"customer_id": "tess"})
    assert (books(cluster, "TEE-M"), books(cluster, "TEE-L")) == ((2, 0, 0), (2, 0, 1))
    until(lambda: spend(cluster, "tess") == 22)


def a_count_includes_earlier_shipments(cluster):
    sell(cluster, "COUNTED", 10, 5)
    state(cluster, "before", 1, [line("COUNTED", shipped=1, ship_time=ago(2 * DAY))], order_time=ago(3 * DAY))
    assert books(cluster, "COUNTED") == (5, 0, 0)
    state(cluster, "after", 1, [line("COUNTED", shipped=1, ship_time=ago(60))], order_time=ago(3 * DAY))
    assert books(cluster, "COUNTED") == (4, 0, 0)


def versions_arrive_in_any_order_during_a_split(cluster):
    skus, now = SKUS[6:], ago(-1)
    time.sleep(1)
    counts = [{}, {"shipped": 3}, {"shipped": 1}, {"cancelled": 3}, {"shipped": 2, "returned": 1}]
    deliveries = [(number, version) for number in range(12) for version in range(len(counts))] * 2
    random.Random(1).shuffle(deliveries)

    def deliver(number, version):
        stated = [line(sku, 3, total=euros(21), **counts[version]) for sku in skus]
        state(cluster, f"any-{number}", version + 1, stated, update_time=now, buyer={"customer_id": "ada"})

    with ThreadPoolExecutor(6) as pool:
        jobs = [pool.submit(split, cluster.nodes[0], SKU_TABLE), *(pool.submit(deliver, *each) for each in deliveries)]
        for job in jobs:
            job.result()
    until(lambda: {books(cluster, sku) for sku in skus} == {(10000 - 12, 0, 12)})
    until(lambda: spend(cluster, "ada") == 12 * len(skus) * 14)


def spend_and_report_are_charges_less_refunds(cluster):
    sell(cluster, "COAT", 100, cost=euros(20))
    placed, back = ago(900 * DAY), {"shipped": 3, "return_time": ago(899 * DAY)}
    steps = [({"total": euros(70)}, 70, 10), ({"total": euros(80)}, 80, 20),
             ({"total": euros(80), "refund": euros(5.01)}, 74.99, 14.99),
             ({"total": euros(80), "cancelled": 3}, 0, 0), ({"total": euros(80), "unit_cost": euros(25)}, 80, 5),
             ({"total": euros(80), "returned": 1, "refund": euros(10), **back}, 70, 20),
             ({"total": euros(80), "returned": 3, "refund": euros(76), **back}, 4, 4)]
    for version, (fields, net, margin) in enumerate(steps, 1):
        order = state(cluster, "till", version, [line("COAT", 3, **fields)], order_time=placed,
                      buyer={"customer_id": "bea"}).order
        cluster.UpsertSku(sku={"sku_id": "COAT", "price": euros(100), "cost": euros(110)})
        [row] = cluster.GetReport(start_time=ago(901 * DAY), end_time=ago(890 * DAY), margin=True).rows
        found = (round(amount(order.totals.total) - amount(order.totals.refund), 2), spend(cluster, "bea"),
                 amount(row.revenue), amount(row.margin))
        assert found == (net, net, net, margin), (version, found)
    assert not any("cost" in event.detail for event in events(cluster, "bea"))


def an_order_follows_its_buyer_and_its_day(cluster):
    stated = [line("S0", 3, total=euros(10)), line("S1", total=euros(5))]
    state(cluster, "moving", 1, stated, buyer={"visitor_id": "phone"})
    cluster.LinkIdentity(customer_id="c2", visitor_id="phone")
    for version in range(2, 12):
        state(cluster, "moving", version, stated, buyer={"customer_id": f"c{version}"})
        until(lambda version=version: [spend(cluster, f"c{each}") for each in (version - 1, version)] == [0, 15])
        assert not cluster.ListOrders(customer_id=f"c{version - 1}").orders
    placed = ago(30 * DAY)
    for version in 12, 13:
        state(cluster, "moving", version, stated, buyer={"customer_id": "c11"}, order_time=placed)
    insights = cluster.GetInsights(customer_id="c11").insights
    assert (insights.purchase_days, insights.purchases.last_time.seconds) == (1, placed["seconds"])
    assert spend(cluster, "c11") == 15
    for who, day, fields in ("c11", placed, []), ("c3", ago(0), ["order_time", "buyer"]):
        compared = state(cluster, "moving", 13, stated, {"compare_only": True}, buyer={"customer_id": who}, order_time=day)
        assert [each.field for each in compared.differences] == fields


def old_orders_fire_no_trigger_and_revive_no_buyer(cluster):
    apply(cluster, triggers={"post_purchase_duration": {"seconds": 1}, "scan_duration": {"nanos": 10**8}})
    for who, age in ("old", 7200), ("new", 0):
        cluster.UpsertCustomer(customer={"customer_id": who, "consent": {"marketing_granted": True}})
        state(cluster, who, 1, [line("S2")], buyer={"customer_id": who}, order_time=ago(age))
    until(lambda: any(each.HasField("trigger") for each in timeline(cluster, customer_id="new")))
    assert [each.WhichOneof("entry") for each in timeline(cluster, customer_id="old")] == ["order"]
    cluster.EraseCustomer(customer_id="old")
    for number in "old", "older":
        state(cluster, number, 2, [line("S2", 2)], buyer={"customer_id": "old"}, order_time=ago(7200))
    assert spend(cluster, "old") == 0 and not timeline(cluster, customer_id="old")
    apply(cluster)


def past_orders_are_demand_and_no_stock_out(cluster):
    sell(cluster, "STEADY", 10, 50)
    for day in range(1, 21):
        placed = ago(day * DAY + 1)
        state(cluster, f"day-{day}", 1, [line("STEADY", 2, shipped=2)], order_time=placed, update_time=placed)
    [forecast] = cluster.ForecastStock(sku_id="STEADY").forecasts
    assert forecast.ran_out_days == 0 and abs(forecast.daily_demand - 2) < 0.3, forecast


def a_late_hold_passes_on_its_promotion(cluster):
    for first, second in (1, 2), (2, 1):
        apply(cluster, promotions=[{"name": f"once{first}", "percent": "10", "limit_total": 1}])
        token = quote(cluster, ["S3"]).quote_token
        held = cluster.CreateHold(lines=lines(["S3"]), quote_token=token).hold.hold_id
        state(cluster, f"code-{first}", first, [line("S3")])
        state(cluster, f"code-{first}", second, [line("S3")], hold_id=held)
        assert refusal(cluster.CreateHold, lines=lines(["S3"]), quote_token=token) == "FAILED_PRECONDITION"
    apply(cluster)


def a_line_without_a_location_takes_stock_from_several(cluster):
    sell(cluster, "SPREAD", 10, 2)
    for location in "b", "c":
        cluster.UpsertLocation(location={"location_id": location})
        cluster.SetStock(sku_id="SPREAD", location_id=location, on_hand=2)
    stated = [line("SPREAD", 7, total=euros(10))]
    assert state(cluster, "spread", 1, stated).backordered == 1
    assert not state(cluster, "spread", 1, stated, {"compare_only": True}).differences
    # This leaves the order as a call does that fails before its last move.
    cluster.UpsertLocation(location={"location_id": "d"})
    cluster.SetStock(sku_id="SPREAD", location_id="d", on_hand=1)
    assert state(cluster, "spread", 1, stated).backordered == 0


def a_fee_is_not_refunded_by_the_next_return(cluster):
    for number, fields in enumerate(({"total": euros(100), "refund": euros(40)}, {"total": euros(50), "exchanged": 1})):
        order = state(cluster, f"fee-{number}", 1, [line("S4", 2, shipped=2, returned=1, **fields)]).order
        assert amount(cluster.ReturnHold(hold_id=order.hold_id, lines=lines(["S4"])).refund) == 50


def a_later_version_corrects_the_lot(cluster):
    cluster.UpsertSku(sku={"sku_id": "MILK", "lot_tracking": "LOT_TRACKING_LOTS"})
    for lot in "L1", "L2":
        cluster.AdjustStock(adjustment={"sku_id": "MILK", "location_id": "a", "quantity": 5, "lot": lot, "occurred_time": ago(1)})
    for version, (lot, left) in enumerate((("", [3, 5]), ("L2", [5, 3]), ("", [5, 3]), ("L1", [3, 5])), 1):
        state(cluster, "milk", version, [line("MILK", 2, shipped=2, lot=lot)])
        assert [each.on_hand for each in cluster.ListLots(sku_id="MILK").lots] == left, version


def the_events_of_a_copied_order_count_once(cluster):
    for version, fields in enumerate(({"cancelled": 2}, {"cancelled": 1, "refund": euros(1)}), 1):
        stated = [line("COAT", 2, total=euros(50), **fields)]
        state(cluster, "original", version, stated, buyer={"customer_id": "ori"})
    copies, hold_id = events(cluster, "ori")[::-1], "0123456789abcdef-0123456789abcdef"
    for event in copies:
        event.customer_id, event.hold_id = "copy", hold_id
    assert cluster.RecordEvents(events=copies).stored == 3
    state(cluster, "copy", 1, stated, buyer={"customer_id": "copy"}, hold_id=hold_id)
    assert spend(cluster, "copy") == 49


def a_fee_counts_after_a_refunded_order_has_moved(cluster):
    for version, (profile, refund) in enumerate((("one", 20), ("two", 20), ("two", 15)), 1):
        state(cluster, "late-fee", version, [line("S0", cancelled=1, total=euros(20), refund=euros(refund))],
              buyer={"customer_id": "fee", "profile_id": profile})
    assert spend(cluster, "fee") == 5


def an_adopted_hold_is_found_by_its_order_number(cluster):
    held = cluster.CreateHold(lines=lines(["S0"]), reference="cart-7").hold.hold_id
    for shipped in 0, 1:
        state(cluster, "A-7", 1 + shipped, [line("S0", shipped=shipped)], hold_id=held)
        for reference in "A-7", "cart-7":
            assert [each.hold_id for each in pages(cluster.nodes[0].SearchOrders, "orders", reference=reference)] == [held]


def an_order_keeps_its_end_and_its_line_ids(cluster):
    placed, left, closed = ago(9 * DAY), ago(8 * DAY), ago(7 * DAY)
    stated = [line("S0", shipped=1, ship_time=left, line_id=2), line("S0", cancelled=1, line_id=1)]
    order = state(cluster, "ended", 1, stated, order_time=placed).order
    assert (order.end_time.seconds, [each.line_id for each in order.lines]) == (left["seconds"], [2, 1])
    assert state(cluster, "ended", 2, stated, end_time=closed).order.end_time.seconds == closed["seconds"]
    assert refusal(state, cluster=cluster, number="ended", version=3, stated=[line("S0")], end_time=closed) == "INVALID_ARGUMENT"
    assert not cluster.UndoShipment(hold_id=order.hold_id).hold.HasField("end_time")
    assert cluster.FulfilHold(hold_id=order.hold_id).hold.end_time.seconds > ago(DAY)["seconds"]


def a_later_version_corrects_a_serial_number(cluster):
    cluster.UpsertSku(sku={"sku_id": "PHONE", "lot_tracking": "LOT_TRACKING_SERIALS"})
    cluster.AdjustStock(adjustment={"sku_id": "PHONE", "location_id": "a", "quantity": 3, "serials": ["p1", "p2", "p3"],
                                    "occurred_time": ago(1)})
    for version, (sent, left) in enumerate((("p2", "p3"), ("p3", "p2")), 1):
        state(cluster, "phones", version, [line("PHONE", 2, shipped=2, serials=["p1", sent])])
        found = str(cluster.ListLots(sku_id="PHONE", serials=True).lots)
        assert left in found and sent not in found and "p1" not in found, found


def main():
    cluster = Cluster(given())
    stock_up(cluster)
    run(eight_paid_orders_on_three_units_take_the_next_receipt, cluster)
    run(a_payment_settles_after_its_hold_has_expired, cluster)
    run(a_hold_that_comes_second_is_released, cluster)
    run(mistakes_and_comparisons_change_nothing, cluster)
    run(a_later_version_swaps_a_variant, cluster)
    run(a_count_includes_earlier_shipments, cluster)
    run(spend_and_report_are_charges_less_refunds, cluster)
    run(an_order_follows_its_buyer_and_its_day, cluster)
    run(old_orders_fire_no_trigger_and_revive_no_buyer, cluster)
    run(past_orders_are_demand_and_no_stock_out, cluster)
    run(a_late_hold_passes_on_its_promotion, cluster)
    run(a_line_without_a_location_takes_stock_from_several, cluster)
    run(a_fee_is_not_refunded_by_the_next_return, cluster)
    run(a_later_version_corrects_the_lot, cluster)
    run(the_events_of_a_copied_order_count_once, cluster)
    run(a_fee_counts_after_a_refunded_order_has_moved, cluster)
    run(an_adopted_hold_is_found_by_its_order_number, cluster)
    run(an_order_keeps_its_end_and_its_line_ids, cluster)
    run(a_later_version_corrects_a_serial_number, cluster)
    run(versions_arrive_in_any_order_during_a_split, cluster)


if __name__ == "__main__":
    main()
