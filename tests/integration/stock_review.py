# SPDX-License-Identifier: Apache-2.0
"""The cases of stock_review.sh."""
import collections
import time
import uuid

from nodes import given, lead_all, once, refusal, run

NOW = int(time.time())
FILLERS = [f"F{number}" for number in range(600)]  # several pages on every shard


def ago(days):
    return {"seconds": NOW - int(days * 86400)}


def change(sku, delta, reason, days, place="a"):
    return dict(once(), adjustment={"sku_id": sku, "location_id": place, "quantity": delta,
                                        "reason": f"STOCK_REASON_{reason}", "occurred_time": ago(days)})


def sell_daily(node, sku, received, sold, place="a"):
    node.BatchAdjustStock(requests=[change(sku, received, "RECEIPT", 30, place)] + [
        change(sku, -sold, "SALE", days, place) for days in range(30, 0, -1)])


def review(node, kind, **fields):
    items, token, progress = [], "", 0
    while True:
        page = node.ReviewStock(kind=f"STOCK_REVIEW_KIND_{kind}", page_token=token, **fields)
        assert progress <= page.progress <= 1, page
        items, token, progress = items + list(page.items), page.next_page_token, page.progress
        if not token:
            assert progress == 1
            return items


def lost(node, **fields):
    sums = collections.defaultdict(lambda: (0, 0, 0, 0))
    for item in review(node, "LOST", **fields):
        counts = item.lost.views, item.lost.wishes, item.lost.refused_holds, item.lost.refused_units
        sums[item.sku_id] = tuple(map(sum, zip(sums[item.sku_id], counts, strict=True)))
    return dict(sums)


def event(sku, days, kind="VIEW", **actor):
    return dict(event_id=uuid.uuid4().hex, sku_id=sku, kind=f"EVENT_KIND_{kind}",
                occurred_time=ago(days), **actor)


def the_shop_opens(node):
    node.UpsertLocation(location={"location_id": "a"})
    node.UpsertLocation(location={"location_id": "store", "routing": {"supplied_by": "a"}})
    for sku in ["ERP", "ORDER", "CHAIN", "RETIRED", "NEW", "GONE", "BACK", *FILLERS]:
        node.UpsertSku(sku={"sku_id": sku})


def nightly_values_are_demand(node):
    for days in range(30, 0, -1):
        node.SetStock(sku_id="ERP", location_id="a", on_hand=1000 + 5 * days, occurred_time=ago(days))
    assert node.ForecastStock(sku_id="ERP").forecasts[0].daily_demand == 5


def a_cancelled_order_is_no_demand_and_a_moved_one_follows(node):
    def dead():
        return {item.location_id for item in review(node, "DEAD", days=20) if item.sku_id == "ORDER"}

    node.UpsertLocation(location={"location_id": "b"})
    node.BatchAdjustStock(requests=[change("ORDER", 500, "RECEIPT", 30, place) for place in "ab"])
    hold = node.CreateHold(lines=[{"sku_id": "ORDER", "location_id": "a", "quantity": 200}]).hold.hold_id
    node.CommitHold(hold_id=hold)
    assert dead() == {"b"}
    node.MoveHold(hold_id=hold, to_location_id="b")
    assert dead() == {"a"}
    node.CancelHold(hold_id=hold)
    assert dead() == {"a", "b"}


def the_reorder_list_agrees_with_the_forecasts(node):
    for sku in ["RETIRED", *FILLERS[:9]]:
        sell_daily(node, sku, 65, 2)
    node.UpsertSku(sku={"sku_id": "RETIRED", "state": "SKU_STATE_RETIRED"})
    sell_daily(node, "CHAIN", 1000, 2, "store")
    node.BatchAdjustStock(requests=[change("CHAIN", 3, "RECEIPT", 30)])
    items = review(node, "REORDER", lead_time_days=30, page_size=2)
    assert sorted(item.sku_id for item in items) == ["CHAIN", *FILLERS[:9]], items
    for item in items:
        assert (item.location_id, item.reorder.target_stock) == ("a", 73), item
        assert item.reorder == node.ForecastStock(sku_id=item.sku_id, lead_time_days=30).forecasts[0]
    assert not review(node, "REORDER", location_id="store")


def dead_stock_has_its_value(node):
    node.UpsertSku(sku={"sku_id": "FLOUR", "unit": "kg", "unit_exponent": 3,
                            "cost": {"currency": "EUR", "units": 1, "nanos": 500_000_000}})
    node.BatchAdjustStock(requests=[change("FLOUR", 2501, "RECEIPT", 100), change("FLOUR", -1, "SALE", 95),
                                    change("NEW", 5, "RECEIPT", 3)])
    flour, = review(node, "DEAD")
    assert (flour.dead.units, flour.dead.cost_value.units, flour.dead.cost_value.nanos) == (2500, 3, 750_000_000)
    assert not flour.dead.HasField("price_value") and not review(node, "DEAD", days=99)
    assert {item.sku_id for item in review(node, "DEAD", days=20)} == {"FLOUR", "ORDER"}


def lost_demand_counts_sold_out_times_and_follows_consent(node):
    node.BatchAdjustStock(requests=[change("GONE", 1, "RECEIPT", 20), change("GONE", -1, "SALE", 10),
                                    change("BACK", 1, "RECEIPT", 20), change("BACK", -1, "SALE", 10),
                                    change("BACK", 1, "RECEIPT", 4)])
    for number in range(0, 200, 50):
        node.RecordEvents(events=[event(sku, days, customer_id=f"c{each}") for each in range(number, number + 50)
                                  for sku in ("GONE", "BACK", "ERP") for days in (15, 5, 1)])
    node.RecordEvents(events=[event("GONE", 2, "WISHLIST", visitor_id="cookie"), event("GONE", 2, "CLICK", visitor_id="cookie")])
    node.LinkIdentity(visitor_id="cookie", customer_id="c0")
    for first in ["ERP", *FILLERS[:4]]:  # from whichever shard
        request = dict(once(), lines=[{"sku_id": first, "quantity": 1}, {"sku_id": "GONE", "quantity": 3}])
        assert refusal(node.CreateHold, **request) == refusal(node.CreateHold, **request) == "FAILED_PRECONDITION"
    assert lost(node) == lost(node, page_size=1) == {"GONE": (400, 1, 5, 15), "BACK": (200, 0, 0, 0)}, lost(node)
    assert lost(node, days=3) == {"GONE": (200, 1, 5, 15)}
    node.UpsertCustomer(customer={"customer_id": "c0", "consent": {"personalization_withdrawn": True}})
    node.EraseCustomer(customer_id="c1")
    assert lost(node) == {"GONE": (396, 0, 5, 15), "BACK": (198, 0, 0, 0)}, lost(node)
    for _ in range(3):  # a long history, which a job reads
        node.RecordEvents(events=[event("BACK", 5, customer_id="fan") for _ in range(1000)])
    assert lost(node)["BACK"] == (3198, 0, 0, 0)


def a_refused_kit_counts_for_its_missing_part(node):
    node.UpsertSku(sku={"sku_id": "KIT", "kit": {"parts": [{"sku_id": "ERP", "quantity": 1}, {"sku_id": "F99", "quantity": 2}]}})
    assert refusal(node.CreateHold, lines=[{"sku_id": "KIT", "quantity": 2}]) == "FAILED_PRECONDITION"
    assert lost(node)["F99"] == (0, 0, 1, 4) and "KIT" not in lost(node)


def views_of_a_kit_count_for_the_parts_that_were_short(node):
    node.BatchAdjustStock(requests=[change("F98", 2, "RECEIPT", 20), change("F98", -1, "SALE", 10)])
    node.UpsertSku(sku={"sku_id": "PAIR", "kit": {"parts": [{"sku_id": "ERP", "quantity": 1}, {"sku_id": "F98", "quantity": 2}]}})
    node.RecordEvents(events=[event(sku, days, kind, customer_id="giver") for sku, days, kind in [
        ("PAIR", 15, "VIEW"), ("PAIR", 5, "VIEW"), ("PAIR", 4, "WISHLIST"), ("F98", 5, "VIEW"), ("KIT", 1, "VIEW"),
        *((sku, 1, "VIEW") for sku in FILLERS[100:])]])
    found = lost(node)
    assert (found.get("F98"), found["F99"]) == ((1, 1, 0, 0), (1, 0, 1, 4)), found
    assert not {"PAIR", "KIT", "ERP"} & set(found) and all(found[sku] == (1, 0, 0, 0) for sku in FILLERS[100:])


def a_long_overdue_delivery_does_not_suppress_a_reorder(node):
    node.UpsertSku(sku={"sku_id": "LATE"})
    sell_daily(node, "LATE", 62, 2)
    for reference, units, days in ("PO-1", 1, 6), ("PO-2", 500, 9):
        node.UpsertDelivery(reference=reference, sku_id="LATE", location_id="a", quantity=units, expected_time=ago(days))
    forecasts = [node.ForecastStock(sku_id="LATE", **where).forecasts[0] for where in ({}, {"location_id": "a"})]
    forecasts += [item.reorder for item in review(node, "REORDER") if item.sku_id == "LATE"]
    assert [(each.incoming, each.target_stock - each.reorder_quantity) for each in forecasts] == [(1, 3)] * 3
    assert node.ForecastStock(sku_id="LATE", lead_time_days=10).forecasts[0].incoming == 501


def an_item_on_backorder_has_the_forecast_of_one_in_stock(node):
    skus = "STOCKED", "LIMIT-FIRST", "LIMIT-LAST"
    for sku in skus:
        node.UpsertSku(sku={"sku_id": sku})
        changes = [change(sku, delta, reason, days) for days in range(95, 0, -10)
                   for delta, reason in ((9 if sku == "STOCKED" else 1, "RECEIPT"), (-1, "SALE"))]
        limit = {"sku_id": sku, "location_id": "a", "quantity": 50, "bucket": "STOCK_BUCKET_BACKORDER_LIMIT"}
        if sku != "STOCKED":
            changes.insert(0 if sku == "LIMIT-FIRST" else len(changes), dict(once(), adjustment=limit))
        node.BatchAdjustStock(requests=changes)
    assert [round(node.ForecastStock(sku_id=sku).forecasts[0].daily_demand, 2) for sku in skus] == [0.1] * 3


def a_supplier_without_a_level_is_listed(node):
    def reorders(**where):
        return [item.reorder for item in review(node, "REORDER", **where) if item.sku_id == "DIRECT"]

    node.UpsertLocation(location={"location_id": "vendor", "type": "LOCATION_TYPE_SUPPLIER"})
    node.UpsertLocation(location={"location_id": "a", "routing": {"supplied_by": "vendor"}})
    node.UpsertSku(sku={"sku_id": "DIRECT"})
    sell_daily(node, "DIRECT", 1000, 7, "store")
    wanted, = node.ForecastStock(sku_id="DIRECT", location_id="a").forecasts
    assert wanted.reorder_quantity > 49
    assert list(node.ForecastStock(sku_id="DIRECT").forecasts)[1:] == [wanted]
    assert reorders() == reorders(location_id="a") == [wanted] and not reorders(location_id="store")

    others = [f"z{number:03}" for number in range(100)]  # the store is not on the last page
    for place in others:
        node.UpsertLocation(location={"location_id": place})
    node.BatchAdjustStock(requests=[change("DIRECT", 1, "RECEIPT", 1, place) for place in others])
    first = node.ForecastStock(sku_id="DIRECT")
    last = node.ForecastStock(sku_id="DIRECT", page_token=first.next_page_token)
    assert [each.location_id for each in [*first.forecasts, *last.forecasts]] == ["store", *others, "a"]
    assert last.forecasts[-1] == wanted


def bad_requests_are_refused(node):
    token = node.ReviewStock(kind="STOCK_REVIEW_KIND_REORDER", page_size=1).next_page_token
    for kind, bad in [("UNSPECIFIED", {}), ("REORDER", {"days": 1}), ("REORDER", {"service_level": 1}),
                      ("DEAD", {"days": 731}), ("DEAD", {"lead_time_days": 1}), ("LOST", {"days": 91}),
                      ("LOST", {"location_id": "a"}), ("LOST", {"page_size": -1}), ("DEAD", {"page_token": token})]:
        assert refusal(node.ReviewStock, kind=f"STOCK_REVIEW_KIND_{kind}", **bad) == "INVALID_ARGUMENT", (kind, bad)
    assert refusal(node.ReviewStock, kind="STOCK_REVIEW_KIND_DEAD", location_id="nowhere") == "NOT_FOUND"


def main():
    _, _, third = given()
    lead_all(third, 1)
    for case in (the_shop_opens, nightly_values_are_demand, a_cancelled_order_is_no_demand_and_a_moved_one_follows,
                 the_reorder_list_agrees_with_the_forecasts, dead_stock_has_its_value,
                 lost_demand_counts_sold_out_times_and_follows_consent, a_refused_kit_counts_for_its_missing_part,
                 views_of_a_kit_count_for_the_parts_that_were_short,
                 a_long_overdue_delivery_does_not_suppress_a_reorder, a_supplier_without_a_level_is_listed,
                 an_item_on_backorder_has_the_forecast_of_one_in_stock, bad_requests_are_refused):
        run(case, third)


if __name__ == "__main__":
    main()
