# SPDX-License-Identifier: Apache-2.0
"""The cases of partial.sh."""
from nodes import frozen, given, refusal, run, until
from sample_shop import PLACEMENTS, SKUS, fill, shown

*NODES, LONE = given()
EMPTY = NODES[4]
SHARDS = range(1, 6)


def holders(shard_id):
    return [node for node in range(1, 5) if node != shard_id % 4 + 1]


def placed(wanted):
    """Moves replicas by hand until each data shard is on the nodes that WANTED names."""
    done = True
    for shard in NODES[0].GetCluster().shards:
        if shard.shard_id in SHARDS:
            found = {replica.node_id for replica in shard.replicas}
            for node in found ^ set(wanted(shard.shard_id)):
                change = NODES[0].RemoveReplica if node in found else NODES[0].AddReplica
                refusal(change, shard_id=shard.shard_id, node_id=node)
                done = False
    return done


def led(choice):
    """Each data shard by its holder number CHOICE."""
    astray = [shard.shard_id for shard in NODES[0].GetCluster().shards
              if shard.shard_id in SHARDS
              and shard.leader_node_id != holders(shard.shard_id)[choice]]
    for shard_id in astray:
        refusal(NODES[0].TransferLeader, shard_id=shard_id, node_id=holders(shard_id)[choice])
    return not astray


def questions():
    for placement in PLACEMENTS.split():
        for about in {"customer_id": "c37"}, {"seeds": ["S3"]}, {"session_items": SKUS[4:7]}:
            yield dict(placement=placement, **about)


def all_agree():
    return all(node.Recommend(count=8, **question).coverage.fraction == 1
               and shown(node, coverage=0, **question) == shown(LONE, **question)
               for question in questions() for node in NODES)


def every_node_answers_like_the_lone_one_whoever_leads():
    for choice in 0, 2:
        until(lambda choice=choice: led(choice))
        until(all_agree)


def who_was_just_erased_counts_on_no_node():
    for turn in range(10):
        LONE.EraseCustomer(customer_id=f"c{turn}")
        expected = shown(LONE, placement="trending")
        proof = NODES[turn % 5].EraseCustomer(customer_id=f"c{turn}").proof
        assert all(shown(node, coverage=0, placement="trending") == expected for node in NODES)
        assert len(proof.confirmations) == 3


def a_node_without_the_shard_explains_its_answer_until_the_erasure():
    answer = EMPTY.Recommend(placement="for-you", customer_id="c20")
    for node in NODES:
        assert len(node.ExplainAnswer(answer_id=answer.answer_id).items) == len(answer.items)
    for node in NODES[0], LONE:
        node.EraseCustomer(customer_id="c20")
    assert refusal(EMPTY.ExplainAnswer, answer_id=answer.answer_id) == "NOT_FOUND"


def a_watch_on_a_node_without_the_shard_is_woken_by_each_change():
    """The watch's own timer does not fire within this test (watch_heartbeat_ms)."""
    watch = EMPTY.WatchStock(sku_ids=["S4"], changes_only=True)
    next(watch)
    for on_hand in range(10, 30):
        NODES[0].SetStock(sku_id="S4", location_id="a", on_hand=on_hand)
        assert f"on_hand: {on_hand}" in str(next(watch))
    watch.cancel()
    NODES[0].SetStock(sku_id="S4", location_id="a", on_hand=4)


def a_stopped_follower_fails_no_read():
    """The deadline is below forward_timeout_ms, so a read sent to the stopped node fails."""
    for shard_id in SHARDS:
        until(lambda shard_id=shard_id: leads_elsewhere(shard_id, 1))
    until(all_agree)
    with frozen(NODES[0]):
        for sku in SKUS:
            EMPTY.GetStockLevel(sku_id=sku, location_id="a", timeout=1.8)


def a_node_without_replicas_recommends_in_full_whichever_node_hangs():
    for node in NODES[:4]:
        until(all_agree)
        with frozen(node):
            for question in list(questions())[:6]:
                answer = EMPTY.Recommend(count=8, budget={"soft": {"seconds": 15}}, **question)
                assert answer.coverage.fraction == 1


def leads_elsewhere(shard_id, node_id):
    shard = next(each for each in NODES[0].GetCluster().shards if each.shard_id == shard_id)
    if shard.leader_node_id == node_id:
        refusal(NODES[0].TransferLeader, shard_id=shard_id, node_id=holders(shard_id)[-1])
    return shard.leader_node_id not in (0, node_id)


def a_new_replica_takes_over_from_the_subscription():
    until(lambda: placed(lambda shard_id: [*holders(shard_id)[1:], 5]))
    for node in NODES[0], LONE:
        node.EraseCustomer(customer_id="c30")
    until(all_agree)


fill(LONE)
fill(NODES[0])
until(lambda: placed(holders))
run(every_node_answers_like_the_lone_one_whoever_leads)
run(who_was_just_erased_counts_on_no_node)
run(a_node_without_the_shard_explains_its_answer_until_the_erasure)
run(a_watch_on_a_node_without_the_shard_is_woken_by_each_change)
run(a_stopped_follower_fails_no_read)
run(a_node_without_replicas_recommends_in_full_whichever_node_hangs)
run(a_new_replica_takes_over_from_the_subscription)
