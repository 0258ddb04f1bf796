# SPDX-License-Identifier: Apache-2.0
"""The cases of outcomes.sh."""
import os
import signal
import time
from concurrent.futures import ThreadPoolExecutor

import grpc
from nodes import SKUS, frozen, given, lead_all, lines, once, refusal, run, until

APPLIED, REFUSED, NOT_APPLIED = 1, 2, 3


def shard_of(node, sku):
    return node.GetStockLevel(sku_id=sku, location_id="a").stamp.shard_id


def stock(node):
    """Returns two SKUs on different shards."""
    node.UpsertLocation(location={"location_id": "a"})
    for sku in SKUS:
        node.UpsertSku(sku={"sku_id": sku, "name": sku})
        node.SetStock(sku_id=sku, location_id="a", on_hand=100)
    return SKUS[0], next(sku for sku in SKUS if shard_of(node, sku) != shard_of(node, SKUS[0]))


def told(node, key, sku):
    response = node.GetOutcome(**key, sku_id=sku)
    return response.outcome, response.may_be_partial


def replacement(node, old_sku, new_sku):
    old = node.CreateHold(lines=lines([old_sku]), owner="cart").hold.hold_id
    return {"lines": lines([new_sku]), "owner": "cart", "replaces": [old]}


def a_replacing_hold_is_found_by_its_first_sku(node, first, second):
    key = once()
    hold = node.CreateHold(**key, **replacement(node, first, second)).hold
    for _ in range(2):
        outcome = node.GetOutcome(**key, sku_id=second)
        assert (outcome.outcome, outcome.hold_id) == (APPLIED, hold.hold_id), outcome
        assert outcome.stamp.shard_id == shard_of(node, first)
    assert node.GetStockLevel(sku_id=second, location_id="a").level.held == 1


def a_refused_replacement_is_found(node, first, second):
    key, request = once(), replacement(node, first, second)
    request["lines"][0]["quantity"] = 1000
    assert refusal(node.CreateHold, **key, **request) == "FAILED_PRECONDITION"
    outcome = node.GetOutcome(**key, sku_id=second)
    assert (outcome.outcome, outcome.status.reason) == (REFUSED, "INSUFFICIENT_STOCK"), outcome


def a_late_replacement_is_fenced(node, first, second):
    key, request = once(), replacement(node, first, second)
    assert node.GetOutcome(**key, sku_id=second).outcome == NOT_APPLIED
    assert refusal(node.CreateHold, **key, **request) == "CANCELLED"


def other_writes_are_found_by_what_they_wrote(node, first, second):
    for sku in first, second:
        key = once()
        node.AdjustStock(**key, adjustment=lines([sku])[0])
        assert node.GetOutcome(**key, location_id="a").outcome == APPLIED
    key = once()
    node.CommitHold(**key, hold_id=node.CreateHold(lines=lines([first, second])).hold.hold_id)
    assert node.GetOutcome(**key, sku_id=second).outcome == APPLIED


def a_count_submission_has_an_outcome_per_shard(node, first, second):
    key = once()
    node.StartCount(count_id="c", location_id="a")
    node.SubmitCount(**key, count_id="c", lines=[{"sku_id": first, "counted": 90}])
    assert [told(node, key, sku) for sku in (second, first)] == [(NOT_APPLIED, True), (APPLIED, True)]


def a_delivery_that_one_shard_refuses_is_partial(node, first, second):
    key = once()
    node.UpsertLocation(location={"location_id": "full"})
    node.SetStock(sku_id=second, location_id="full", on_hand=2**63 - 1)
    for sku in first, second:
        node.UpsertDelivery(sku_id=sku, location_id="full", reference="PO", quantity=1,
                            expected_time={"seconds": int(time.time()) + 600})
    assert refusal(node.ReceiveDelivery, **key, reference="PO")
    assert [told(node, key, sku) for sku in (second, first)] == [(REFUSED, True), (APPLIED, True)]
    node.SetStock(sku_id=second, location_id="full", on_hand=0)
    assert node.ReceiveDelivery(reference="PO").units == 1


def only_requests_that_go_shard_by_shard_may_be_partial(node, first, second):
    product = {"product_id": "tee", "name": "Tee", "axes": [{"name": "size", "values": ["S", "M"]}]}
    for _ in range(2):
        key = once()
        node.UpsertProduct(**key, product=product)
        assert told(node, key, "tee") == (APPLIED, False)
    key = once()
    node.GenerateSkus(**key, product_id="tee")
    assert [told(node, key, sku) for sku in (first, second)] == [(APPLIED, True)] * 2
    key = once()
    assert refusal(node.SetStock, **key, sku_id=first, location_id="nowhere", on_hand=1)
    assert [told(node, asked, first) for asked in (key, once())] == [(REFUSED, False), (NOT_APPLIED, False)]


def is_held_soon(node, **request):
    """A busy machine may miss the deadline, but nothing refuses the hold."""
    try:
        return node.CreateHold(**request, timeout=0.15).hold.hold_id
    except grpc.RpcError as error:
        assert error.code().name == "DEADLINE_EXCEEDED", error.details()
    return None


def a_kit_is_held_within_a_short_deadline(node, first, second):
    node.UpsertSku(sku={"sku_id": "kit", "kit": {"parts": [{"sku_id": sku, "quantity": 1} for sku in (first, second)]}})
    key = once()
    until(lambda: is_held_soon(node, **key, lines=lines(["kit"])))


def a_retry_with_a_short_deadline_is_tried_again(node, other, first, second):
    request = dict(once(), lines=lines([first, second]))
    with frozen(other):
        assert refusal(node.CreateHold, **request) == "UNAVAILABLE"
    until(lambda: not refusal(node.GetStockLevel, sku_id=second, location_id="a"))
    until(lambda: not refusal(node.CreateHold, **request, timeout=0.15))


def a_request_that_was_fenced_halfway_says_so(node, first, second):
    """The first shard's part of a submission has arrived, and the second's is still on its way."""
    key, counted = once(), [{"sku_id": sku, "counted": 70} for sku in (first, second)]
    node.SubmitCount(**key, count_id="c", lines=counted[:1])
    assert told(node, key, second) == (NOT_APPLIED, True)
    assert "only partly applied" in error_of(node.SubmitCount, **key, count_id="c", lines=counted)
    node.SubmitCount(count_id="c", lines=counted)


def a_fenced_refusal_asks_for_a_new_key(node, other, first, second):
    key = once()
    with frozen(other):
        assert refusal(node.CreateHold, **key, lines=lines([first, second])) == "UNAVAILABLE"
    status = node.GetOutcome(**key, sku_id=first).status
    assert status.reason == "QUORUM_LOST" and "a new request_id" in status.message, status


def error_of(call, **fields):
    try:
        call(**fields)
    except grpc.RpcError as error:
        return error.details()
    return ""


def a_lost_quorum_names_its_shard(node, other, first, second):
    shard, parts = shard_of(node, second), {"parts": [{"sku_id": first, "quantity": 1}]}
    kit = next(kit for kit in (f"kit{number}" for number in range(99))
               if node.UpsertSku(sku={"sku_id": kit, "kit": parts}).stamp.shard_id != shard)
    os.kill(other.pid, signal.SIGKILL)
    for skus in [second], [kit, second]:
        until(lambda skus=skus: f"shard {shard}: a majority" in error_of(node.CreateHold, lines=lines(skus), timeout=1))
    assert "write" not in error_of(node.BatchGetStockLevels, sku_ids=[first, second], timeout=0.05)


def a_failed_location_write_still_reaches_every_shard(node, other, first, second):
    places = [f"p{number}" for number in range(60)]  # more than a page of the repair

    def put(place):
        return refusal(node.UpsertLocation, location={"location_id": place}, timeout=2)

    with frozen(other):
        with ThreadPoolExecutor(len(places)) as pool:
            assert all(pool.map(put, places))
        time.sleep(3)  # the copies' own deadlines pass
    until(lambda: not refusal(node.GetStockLevel, sku_id=second, location_id="a"))
    written = [each.location_id for each in node.ListLocations().locations if each.location_id in places]
    assert written
    for place in written:
        for sku in first, second:
            until(lambda place=place, sku=sku: not refusal(node.SetStock, sku_id=sku, location_id=place, on_hand=1))


def a_short_deadline_leaves_no_alias_reserved(node):
    for turn in range(30):
        key, sku = once(), {"sku_id": f"t{turn}", "aliases": [f"t{turn}-{number}" for number in range(8)]}
        refusal(node.UpsertSku, **key, sku=sku, timeout=0.001 + turn * 0.0002)
        if node.GetOutcome(**key, sku_id=sku["sku_id"]).outcome == NOT_APPLIED:
            until(lambda sku=sku: not refusal(node.UpsertSku, sku={**sku, "sku_id": sku["sku_id"] + "b"}))
        else:
            assert node.ResolveIdentifier(identifier=sku["aliases"][0]).sku.sku_id == sku["sku_id"]


def a_count_is_replayed(node, first):
    key = dict(once(), count_id="c", lines=[{"sku_id": first, "counted": 80}])
    for replayed in False, True:
        node.SubmitCount(**key)
        assert node.replayed == replayed


def remove_replica(node, shard, leaving):
    def holders():
        return [each.node_id for one in node.GetCluster().shards if one.shard_id == shard for each in one.replicas]

    node.RemoveReplica(shard_id=shard, node_id=leaving)
    until(lambda: leaving not in holders())


def isolate(node, sku):
    """Leaves the SKU's shard on node 3 alone, which leads no other."""
    shard = shard_of(node, sku)
    lead_all(node, 1)
    for leaving in 2, 1:
        remove_replica(node, shard, leaving)


def another_shards_outage_does_not_hide_the_outcome(node, other, first, second):
    with frozen(other):
        assert refusal(node.GetOutcome, **once(), sku_id=second, timeout=1)
        assert node.GetOutcome(**once(), sku_id=first).outcome == NOT_APPLIED


def main():
    node, _, third = given()
    skus = stock(node)
    run(a_replacing_hold_is_found_by_its_first_sku, node, *skus)
    run(a_refused_replacement_is_found, node, *skus)
    run(a_late_replacement_is_fenced, node, *skus)
    run(other_writes_are_found_by_what_they_wrote, node, *skus)
    run(a_count_submission_has_an_outcome_per_shard, node, *skus)
    run(a_delivery_that_one_shard_refuses_is_partial, node, *skus)
    run(only_requests_that_go_shard_by_shard_may_be_partial, node, *skus)
    run(a_request_that_was_fenced_halfway_says_so, node, *skus)
    run(a_count_is_replayed, node, skus[0])
    run(a_short_deadline_leaves_no_alias_reserved, node)
    run(a_kit_is_held_within_a_short_deadline, node, *skus)
    isolate(node, skus[1])
    run(another_shards_outage_does_not_hide_the_outcome, node, third, *skus)
    run(a_retry_with_a_short_deadline_is_tried_again, node, third, *skus)
    run(a_fenced_refusal_asks_for_a_new_key, node, third, *skus)
    run(a_failed_location_write_still_reaches_every_shard, node, third, *skus)
    run(a_lost_quorum_names_its_shard, node, third, *skus)


if __name__ == "__main__":
    main()
