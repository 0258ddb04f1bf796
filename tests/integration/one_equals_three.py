# SPDX-License-Identifier: Apache-2.0
"""The cases of one_equals_three.sh."""
import time

from nodes import given, refusal, run
from sample_shop import PLACEMENTS, SKUS, fill, shown

*NODES, LONE = given()


def share_the_lead():
    for _ in range(200):
        astray = [s for s in NODES[0].GetCluster().shards if s.leader_node_id != s.shard_id % 3 + 1]
        if not astray:
            return
        for shard in astray:
            refusal(NODES[0].TransferLeader, shard_id=shard.shard_id, node_id=shard.shard_id % 3 + 1)
        time.sleep(0.1)
    raise AssertionError("the lead is not shared")


def settle():
    """The law holds at equal versions: what is popular, each node takes from its own replicas."""
    for shard in NODES[0].GetCluster().shards:
        assert NODES[0].VerifyShard(shard_id=shard.shard_id).agree


def every_node_shows_the_items_scores_and_reasons_of_the_lone_one():
    for placement in PLACEMENTS.split():
        for about in {"customer_id": "c7"}, {"seeds": ["S3"]}, {"session_items": SKUS[4:7]}:
            expected = shown(LONE, placement=placement, **about)
            for node in NODES:
                found = shown(node, placement=placement, **about)
                assert found == expected, (placement, about, found, expected)


def who_was_just_erased_counts_on_no_node():
    for turn in range(12):
        LONE.EraseCustomer(customer_id=f"c{turn}")
        expected = shown(LONE, placement="trending")
        proof = NODES[turn % 3].EraseCustomer(customer_id=f"c{turn}").proof
        assert all(shown(node, placement="trending") == expected for node in NODES)
        assert [each.node_id for each in proof.confirmations] == [1, 2, 3]


fill(LONE)
fill(NODES[0])
share_the_lead()
settle()
run(every_node_shows_the_items_scores_and_reasons_of_the_lone_one)
run(who_was_just_erased_counts_on_no_node)
