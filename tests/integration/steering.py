# SPDX-License-Identifier: Apache-2.0
"""The cases of steering.sh."""
import os
import time
import urllib.request
import uuid

from nodes import given, purchases, refusal, run, until
from souk.v1 import common_pb2, recommend_pb2, shard_pb2, shard_pb2_grpc

NODES = FIRST, SECOND, THIRD = given()
COMMON = [f"C{number}" for number in range(40)]
DAY = 86400


def money(units):
    return {"currency": "EUR", "units": units}


def sell(sku, location, left, daily):
    """Ten days of sales that leave LEFT units."""
    noon = int(time.time()) // DAY * DAY + DAY // 2
    changes = [(11, left + 10 * daily, "RECEIPT"), *((day, -daily, "SALE") for day in range(10, 0, -1) if daily)]
    for day, quantity, reason in changes:
        FIRST.AdjustStock(adjustment={"sku_id": sku, "location_id": location, "quantity": quantity,
                                      "reason": f"STOCK_REASON_{reason}", "occurred_time": {"seconds": noon - day * DAY}})


def set_up():
    FIRST.UpsertLocation(location={"location_id": "hub"})
    FIRST.UpsertLocation(location={"location_id": "shop", "routing": {"supplied_by": "hub"}})
    for sku in COMMON:
        FIRST.UpsertSku(sku={"sku_id": sku, "price": money(10), "cost": money(9)})
        FIRST.SetStock(sku_id=sku, location_id="hub", on_hand=9)
        FIRST.SetStock(sku_id=sku, location_id="shop", on_hand=9)
    for sku, cost in (("RICH", 2), ("DEAD", 9), ("BOTH", 9)):
        FIRST.UpsertSku(sku={"sku_id": sku, "price": money(10), "cost": money(cost)})
    FIRST.SetStock(sku_id="RICH", location_id="hub", on_hand=1)
    sell("DEAD", "hub", 3, 0)
    sell("BOTH", "hub", 290, 1)
    sell("BOTH", "shop", 10, 2)
    FIRST.RecordEvents(events=purchases("everything", COMMON))


def first_pinned(node, **fields):
    item = node.Recommend(placement="trending", count=2, **fields).items[0]
    return item.sku_id if any(reason.rule for reason in item.reasons) else None


def pin(items):
    FIRST.ApplyMerchandising(spec={"rules": [{"name": "p", "items": items, "pin": 1}]})


def rules_fetch_by_margin_and_cover():
    pin("margin_percent > 50 AND margin = 8")
    assert [first_pinned(node) for node in NODES] == ["RICH"] * 3
    pin("stock.days_of_cover > 1000")
    until(lambda: [first_pinned(node) for node in NODES] == ["DEAD"] * 3)
    pin("stock.days_of_cover > 90 AND stock.days_of_cover < 115")  # 300 units for 3 a day
    assert first_pinned(SECOND) == first_pinned(SECOND, stock={"location_ids": ["hub", "shop"]}) == "BOTH"
    assert first_pinned(SECOND, stock={"location_ids": ["shop"]}) is None
    pin("stock.days_of_cover < 7")
    assert first_pinned(SECOND) is None and first_pinned(SECOND, stock={"location_ids": ["shop"]}) == "BOTH"
    assert refusal(FIRST.Recommend, filter="margin > 1") == "INVALID_ARGUMENT"


def metric(name):
    with urllib.request.urlopen(os.environ["METRICS"]) as page:
        return next(int(line.split()[1]) for line in page if line.startswith(f"{name} ".encode()))


def fixed_bytes():
    return metric("souk_memory_fixed_bytes")


def first_pass_is_seen():
    """It is short, so a slow machine may miss it."""
    pin("margin = 8")
    time.sleep(0.5)
    pin("stock.days_of_cover > 1000")
    return any(metric("souk_demand_forecast_pending") or time.sleep(0.02) for _ in range(50))


def a_node_says_that_it_has_no_forecast_yet():
    assert metric("souk_demand_forecast_pending") == 0
    until(first_pass_is_seen)
    until(lambda: metric("souk_demand_forecast_pending") == 0)
    assert first_pinned(FIRST) == "DEAD"


def the_demand_table_counts_against_the_budget_while_it_is_used():
    table_bytes = 40000  # even an empty one has more
    time.sleep(2)
    used = fixed_bytes()
    pin("margin = 8")
    until(lambda: fixed_bytes() < used - table_bytes)


def customer(name, skus, age=30, **consent):
    FIRST.UpsertCustomer(customer={"customer_id": name, "attributes": [{"name": "age", "number": age}],
                                   "consent": {"marketing_granted": True, **consent}})
    if skus:
        FIRST.RecordEvents(events=purchases(name, skus))


def record(kind, sku="RICH", **fields):
    FIRST.RecordEvents(events=[{"event_id": uuid.uuid4().hex, "kind": f"EVENT_KIND_{kind}", "sku_id": sku, **fields}])


def buyers(node, **fields):
    found = node.FindLikelyBuyers(sku_id="RICH", **fields)
    assert found.coverage == 1
    return [(each.customer_id, recommend_pb2.BuyerReason.Name(each.reason)[13:]) for each in found.buyers]


NEAR = [(f"near{number:02}", "BOUGHT_RELATED") for number in range(30)]
LIKELY = [("linked", "IN_CART"), ("again", "BOUGHT_BEFORE"), *NEAR]


def likely_buyers_consent_and_want_the_sku():
    FIRST.ApplyMerchandising(spec={
        "segments": [{"name": "older", "when": "customer.attributes.age > 50"}],
        "rules": [{"name": "age", "when": "customer.attributes.age < 18", "items": "sku_id = RICH", "exclude": True}]})
    for name in ("again", "erased", "never", "dismissed", "merged"):
        customer(name, ["RICH", "BOTH"], age=60)
    for name, _ in NEAR:
        customer(name, ["BOTH"])
    customer("silent", ["RICH"], marketing_granted=False)
    customer("private", ["RICH"], personalization_withdrawn=True)
    customer("minor", ["RICH"], age=12)
    customer("far", ["C1"])
    customer("linked", [])
    record("CART_ADD", visitor_id="phone")
    FIRST.LinkIdentity(customer_id="linked", visitor_id="phone")
    FIRST.MergeCustomers(customer_id="silent", merged_customer_id="merged")
    FIRST.EraseCustomer(customer_id="erased")
    FIRST.SetPreference(customer_id="never",
                        preference={"name": "no", "effect": "PREFERENCE_EFFECT_NEVER", "filter": "price > 5"})
    record("DISMISS", customer_id="dismissed")
    record("VIEW", customer_id="far", profile_id="kid")
    until(lambda: buyers(SECOND) == LIKELY)
    assert buyers(THIRD, count=3) == LIKELY[:3] and buyers(THIRD, segment="older") == LIKELY[1:2]
    assert buyers(FIRST, exclude_purchased=True) == LIKELY[:1] + NEAR
    assert refusal(FIRST.FindLikelyBuyers, sku_id="NONE") == "NOT_FOUND"
    assert refusal(FIRST.FindLikelyBuyers, sku_id="RICH", segment="none") == "NOT_FOUND"
    assert refusal(FIRST.FindLikelyBuyers, sku_id="RICH", count=5001) == "INVALID_ARGUMENT"


SHIRT = 'shirt "a\\b"'


def shirt_buyers(node, **fields):
    found = node.FindLikelyBuyers(sku_id="SHIRT-L", **fields)
    assert found.coverage == 1
    return sorted(each.customer_id for each in found.buyers)


def likely_buyers_want_the_product():
    for size in ("S", "M", "L"):
        FIRST.UpsertSku(sku={"sku_id": f"SHIRT-{size}", "product_id": SHIRT})
    for name in ("keen", "no-variant", "no-product", "returned", "owner"):
        customer(name, [])
        record("WISHLIST", "SHIRT-L", customer_id=name)
    record("DISMISS", "SHIRT-S", customer_id="no-variant")
    record("DISMISS", SHIRT, customer_id="no-product")
    for name in ("returned", "owner"):
        record("PURCHASE", "SHIRT-M", customer_id=name)
    time.sleep(0.01)
    record("RETURN", "SHIRT-M", customer_id="returned")
    FIRST.UpsertSku(sku={"sku_id": "SHIRT-S", "product_id": SHIRT, "state": "SKU_STATE_RETIRED"})
    assert shirt_buyers(SECOND) == ["keen", "owner"], shirt_buyers(SECOND)
    assert shirt_buyers(THIRD, exclude_purchased=True) == ["keen"]


def likely_buyers_are_found_behind_many_who_refuse():
    for number in range(120):
        customer(f"picky{number}", [])
        record("CART_ADD", "SHIRT-L", customer_id=f"picky{number}")
        if number != 0:
            FIRST.SetPreference(customer_id=f"picky{number}", preference={
                "name": "size", "effect": "PREFERENCE_EFFECT_ONLY", "filter": "sku_id = SHIRT-M"})
    assert shirt_buyers(SECOND, count=3) == ["keen", "owner", "picky0"], shirt_buyers(SECOND, count=3)
    assert shirt_buyers(SECOND, count=4) == ["keen", "owner", "picky0"]
    assert len({FIRST.FindLikelyBuyers(sku_id="SHIRT-L", count=count).consenting_customers for count in (3, 500)}) == 1


def splits_change_nothing():
    for table in (common_pb2.SHARD_TABLE_CUSTOMER, common_pb2.SHARD_TABLE_SKU):
        shard = next(each for each in FIRST.GetCluster().shards if each.table == table)
        shard_pb2_grpc.ShardServiceStub(FIRST.channel).SplitShard(
            shard_pb2.SplitShardRequest(shard_id=shard.shard_id), timeout=90)
    for node in NODES:
        until(lambda node=node: refusal(node.FindLikelyBuyers, sku_id="RICH") is None)
        found = buyers(node)
        assert found == LIKELY, found
        assert shirt_buyers(node) == ["keen", "owner", "picky0"]
    pin("stock.days_of_cover > 1000")
    until(lambda: [first_pinned(node) for node in NODES] == ["DEAD"] * 3)


set_up()
for case in (a_node_says_that_it_has_no_forecast_yet, rules_fetch_by_margin_and_cover,
             the_demand_table_counts_against_the_budget_while_it_is_used,
             likely_buyers_consent_and_want_the_sku, likely_buyers_want_the_product,
             likely_buyers_are_found_behind_many_who_refuse, splits_change_nothing):
    run(case)
