# SPDX-License-Identifier: Apache-2.0
"""The cases of restrictions.sh."""
import os
import signal

import grpc
from nodes import frozen, given, lead_all, purchases, run, until

FIRST, SECOND, THIRD, OUTSIDE = given()
SKUS = ["WINE", "BELT", "HAT", "TEA"]
HASTY = {"budget": {"soft": {"nanos": 800_000_000}}, "stock": {"mode": "STOCK_MODE_INDEXED"}}
ALLOWED = {"kid": {"TEA"}, "adult": set(SKUS)}


def set_up():
    lead_all(FIRST, 1)
    FIRST.UpsertLocation(location={"location_id": "a"})
    for sku in SKUS:
        FIRST.UpsertSku(sku={"sku_id": sku, "name": sku, "price": {"currency": "EUR", "units": 10}})
        FIRST.SetStock(sku_id=sku, location_id="a", on_hand=9)
    FIRST.ApplyMerchandising(spec={
        "rules": [{"name": "age", "when": "customer.attributes.age < 18", "items": "sku_id = WINE", "exclude": True}],
        "promotions": [{"name": "adults", "percent": "10", "when": "customer.attributes.age >= 18"}]})
    for name, age in (("kid", 15), ("adult", 40)):
        FIRST.UpsertCustomer(customer={"customer_id": name, "attributes": [{"name": "age", "number": age}]})
    FIRST.SetPreference(customer_id="kid",
                        preference={"name": "no", "effect": "PREFERENCE_EFFECT_NEVER", "filter": "sku_id = BELT"})
    FIRST.RecordEvents(events=[{"event_id": "1", "customer_id": "kid", "kind": "EVENT_KIND_DISMISS", "sku_id": "HAT"}])
    for shard in FIRST.GetCluster().shards:
        FIRST.VerifyShard(shard_id=shard.shard_id)  # all have applied all
    for node in (SECOND, THIRD, OUTSIDE):
        until(lambda node=node: all(shown(node, name)[0] == ALLOWED[name] for name in ALLOWED))


def shown(node, customer):
    answer = node.Recommend(placement="new", customer_id=customer, **HASTY)
    return {item.sku_id for item in answer.items}, answer


def restrictions_hold(node):
    """Returns whether the customers' shard was without a leader."""
    items, answer = shown(node, "kid")
    assert items <= ALLOWED["kid"], answer
    ranked = node.RankItems(placement="new", customer_id="kid", sku_ids=["WINE", "BELT", "TEA"], **HASTY)
    assert ranked.items[0].item.sku_id == "TEA" or not any(each.found for each in ranked.items), ranked
    try:
        quoted = node.QuotePrices(customer_id="kid", lines=[{"sku_id": "WINE"}], timeout=0.3)
    except grpc.RpcError as error:
        assert error.code() in (grpc.StatusCode.UNAVAILABLE, grpc.StatusCode.DEADLINE_EXCEEDED), error
    else:
        assert quoted.prices[0].offered_price.units == 10, quoted
    return bool(items) and answer.coverage.fraction < 1 and not answer.consent_used


def a_node_alone_uses_its_replica():
    with frozen(FIRST, THIRD):
        until(lambda: restrictions_hold(SECOND))
        items, answer = shown(SECOND, "adult")
        assert items == ALLOWED["adult"] and not any(item.HasField("offer") for item in answer.items), answer


def the_leader_dies_after_a_write():
    until(lambda: shown(SECOND, "kid")[1].coverage.fraction == 1)
    lead_all(FIRST, 1)
    until(lambda: shown(OUTSIDE, "kid")[1].coverage.fraction == 1)
    FIRST.RecordEvents(events=purchases("other", ["TEA"]))
    os.kill(FIRST.pid, signal.SIGKILL)
    assert restrictions_hold(OUTSIDE) and restrictions_hold(SECOND)

    def recovered():
        return not any(map(restrictions_hold, (SECOND, THIRD, OUTSIDE))) and shown(SECOND, "kid")[1].consent_used

    until(recovered)


set_up()
run(a_node_alone_uses_its_replica)
run(the_leader_dies_after_a_write)
