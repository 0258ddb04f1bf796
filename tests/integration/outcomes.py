# SPDX-License-Identifier: Apache-2.0
"""The cases of outcomes.sh."""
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
    assert [node.GetOutcome(**key, sku_id=sku).outcome for sku in (second, first)] == [NOT_APPLIED, APPLIED]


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


def a_fenced_refusal_asks_for_a_new_key(node, other, first, second):
    key = once()
    with frozen(other):
        assert refusal(node.CreateHold, **key, lines=lines([first, second])) == "UNAVAILABLE"
    status = node.GetOutcome(**key, sku_id=first).status
    assert status.reason == "QUORUM_LOST" and "a new request_id" in status.message, status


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
    run(a_kit_is_held_within_a_short_deadline, node, *skus)
    isolate(node, skus[1])
    run(another_shards_outage_does_not_hide_the_outcome, node, third, *skus)
    run(a_retry_with_a_short_deadline_is_tried_again, node, third, *skus)
    run(a_fenced_refusal_asks_for_a_new_key, node, third, *skus)


if __name__ == "__main__":
    main()
