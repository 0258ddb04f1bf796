# SPDX-License-Identifier: Apache-2.0
"""The cases of answers.sh."""
import os
import signal
import time
import uuid

from nodes import frozen, given, lead_all, purchases, refusal, run, until
from souk.v1.common_pb2 import COVERAGE_OUTCOME_STALE

NODES = FIRST, SECOND, THIRD = given()
CUSTOMERS = 5  # the shard behind the four of SKUs


def answer_to(customer):
    """Of the third node."""
    FIRST.RecordEvents(events=purchases(customer, ["MUG"]))
    answer_id = THIRD.Recommend(placement="buy-again", customer_id=customer).answer_id
    assert THIRD.ExplainAnswer(answer_id=answer_id).items[0].sku_id == "MUG"
    return answer_id


def stale(answer):
    return [each.shard_id for each in answer.coverage.ranges if each.outcome == COVERAGE_OUTCOME_STALE]


def is_forgotten(answer_id):
    return {refusal(node.ExplainAnswer, answer_id=answer_id) for node in NODES} == {"NOT_FOUND"}


def an_erasure_at_one_node_holds_at_all_and_spares_others():
    erased, spared = answer_to("ann"), answer_to("bob")
    SECOND.EraseCustomer(customer_id="ann")
    assert is_forgotten(erased)
    assert THIRD.ExplainAnswer(answer_id=spared).items


def every_node_explains_an_answer_alike():
    answer_id = answer_to("cy")
    told = [node.ExplainAnswer(answer_id=answer_id) for node in NODES]
    assert told[0] == told[1] == told[2]
    assert is_forgotten(str(uuid.uuid4()))


def a_node_that_was_frozen_during_an_erasure_does_not_explain():
    answer_id = answer_to("dee")
    with frozen(THIRD):
        proof = FIRST.EraseCustomer(customer_id="dee").proof
    assert [each.node_id for each in proof.confirmations] == [1, 2]
    assert refusal(THIRD.ExplainAnswer, answer_id=answer_id) == "NOT_FOUND"


def a_node_that_hears_no_other_explains_only_answers_to_nobody():
    personal, anonymous = answer_to("eve"), THIRD.Recommend().answer_id
    with frozen(FIRST, SECOND):
        assert THIRD.ExplainAnswer(answer_id=anonymous).items
        assert refusal(THIRD.ExplainAnswer, answer_id=personal, timeout=0.4)
    assert THIRD.ExplainAnswer(answer_id=personal).items


def a_node_cut_off_for_long_says_stale_and_shows_not_even_indexed_stock():
    def ask():
        return THIRD.Recommend(stock={"mode": "STOCK_MODE_INDEXED"}, budget={"soft": {"nanos": 300_000_000}})

    with frozen(FIRST, SECOND):
        until(lambda: stale(ask()))
        until(lambda: not ask().items)
    until(lambda: ask().coverage.fraction == 1)
    lead_all(FIRST, 1)


def a_node_that_loses_the_customers_shard_forgets_its_answers_and_keeps_new_ones():
    answer_id = answer_to("fay")
    FIRST.RemoveReplica(shard_id=CUSTOMERS, node_id=3)
    until(lambda: refusal(THIRD.ExplainAnswer, answer_id=answer_id, timeout=1) == "NOT_FOUND")
    assert is_forgotten(answer_id)
    until(lambda: not refusal(THIRD.ExplainAnswer, timeout=1,
                              answer_id=THIRD.Recommend(customer_id="fay").answer_id))


def it_knows_what_is_popular_until_it_is_cut_off_and_then_keeps_no_answers():
    def evidence(node):
        items = node.Recommend(placement="trending").items
        return sum(reason.evidence_count for item in items for reason in item.reasons)

    FIRST.RecordEvents(events=purchases("gil", ["MUG"]))
    until(lambda: evidence(THIRD) == evidence(FIRST) > 0 and THIRD.Recommend().coverage.fraction == 1)
    answer_id = THIRD.Recommend(customer_id="gil").answer_id
    with frozen(FIRST, SECOND):
        until(lambda: refusal(THIRD.ExplainAnswer, answer_id=answer_id, timeout=0.5) == "NOT_FOUND")
    until(lambda: THIRD.Recommend().coverage.fraction == 1)


def a_shard_that_nobody_answers_for_is_told_with_its_nodes():
    with frozen(FIRST, SECOND):
        (shard,) = [each for each in THIRD.GetCluster().shards if each.shard_id == CUSTOMERS]
    assert not shard.from_leader
    assert [(each.node_id, each.active) for each in shard.replicas] == [(1, False), (2, False)]


def the_answer_of_a_dead_node_is_unavailable():
    answer_id = THIRD.Recommend().answer_id
    os.kill(THIRD.pid, signal.SIGKILL)
    assert refusal(FIRST.ExplainAnswer, answer_id=answer_id) == "UNAVAILABLE"


lead_all(FIRST, 1)
FIRST.UpsertLocation(location={"location_id": "a"})
FIRST.UpsertSku(sku={"sku_id": "MUG", "name": "Mug"})
FIRST.SetStock(sku_id="MUG", location_id="a", on_hand=9)
run(an_erasure_at_one_node_holds_at_all_and_spares_others)
run(every_node_explains_an_answer_alike)
run(a_node_that_was_frozen_during_an_erasure_does_not_explain)
run(a_node_that_hears_no_other_explains_only_answers_to_nobody)
run(a_node_cut_off_for_long_says_stale_and_shows_not_even_indexed_stock)
run(a_node_that_loses_the_customers_shard_forgets_its_answers_and_keeps_new_ones)
run(it_knows_what_is_popular_until_it_is_cut_off_and_then_keeps_no_answers)
run(a_shard_that_nobody_answers_for_is_told_with_its_nodes)
run(the_answer_of_a_dead_node_is_unavailable)
