# SPDX-License-Identifier: Apache-2.0
"""The cases of fan_out.sh."""
import json
import os
import subprocess
import tempfile

from nodes import frozen, given, run, until
from sample_shop import PLACEMENTS, SKUS, fill, shown

*NODES, MANY, LONE = given()
COMPLETE, SKIPPED = 1, 7
POLLS_PER_S = 15 * 2  # node 1 polls each shard that it lacks, and an idle leader responds after 0.5 s
SESSION = {"placement": "session", "session_items": SKUS[4:7]}


def souk(*arguments):
    done = subprocess.run([os.environ["SOUK"], *arguments, "-o", "json"], capture_output=True,
                          text=True, timeout=120, check=False)
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)


def replicate(factor):
    spec = {"replicationFactor": factor, "nodes": [{"name": f"n{node}"} for node in range(1, 5)]}
    with tempfile.NamedTemporaryFile("w", suffix=".yaml") as file:
        json.dump({"apiVersion": "souk.dev/v1", "kind": "Cluster", "spec": spec}, file)
        file.flush()
        souk("apply", "-f", file.name, "--wait")


def counted(activity, name):
    return next(each.value for each in activity.metrics if each.name == name)


def questions():
    for placement in PLACEMENTS.split():
        for about in ({"customer_id": "c37"}, {"session_items": SKUS[4:7]},
                      {"seeds": ["S3"], "filter": 'brand = "b1"'}):
            yield dict(placement=placement, **about)


def agrees(node):
    return all(node.Recommend(count=8, **question).coverage.fraction == 1
               and shown(node, coverage=0, **question) == shown(LONE, **question)
               for question in questions())


def eighty_shards_on_three_loops_answer_like_two():
    assert agrees(MANY)
    assert (ranking(MANY, sku_ids=SKUS, seeds=["S3"], placement="similar")
            == ranking(LONE, sku_ids=SKUS, seeds=["S3"], placement="similar"))


def ranking(node, **question):
    return [(each.item.sku_id, each.item.score, each.sellable) for each in node.RankItems(**question).items]


def every_node_answers_like_the_lone_one():
    for node in NODES:
        until(lambda node=node: agrees(node))


def a_stage_asks_each_other_node_once():
    """Node 1 lacks 15 of the 20 shards, and a session takes one search and one stock check."""
    names = "souk_calls_forwarded_total", "souk_shard_reads_bundled_total"
    before = NODES[0].GetNodeActivity()
    for _ in range(200):
        shown(NODES[0], **SESSION)
    after = NODES[0].GetNodeActivity()
    forwarded, bundled = ((counted(after, name) - counted(before, name)) / 200 for name in names)
    polls = POLLS_PER_S * (after.clock_us - before.clock_us) / 1e6 / 200
    assert forwarded - polls < 6.5 and bundled > 14, (forwarded, polls, bundled)


def complete_coverage_lists_no_range_if_asked():
    whole = MANY.Recommend(**SESSION).coverage
    assert len(whole.ranges) == 80 and not whole.missing_only
    assert sum(each.candidates > 0 for each in whole.ranges if each.table == 2) > 1
    for brief in (MANY.Recommend(missing_ranges_only=True, **SESSION).coverage,
                  MANY.RankItems(missing_ranges_only=True, sku_ids=SKUS).coverage):
        assert brief.missing_only and brief.fraction == 1 and not brief.ranges
    assert souk("rec", "--session", "S4", "--missing-ranges")["missing"] == []
    assert "missing" not in souk("rec", "--session", "S4")


def a_late_node_costs_only_its_own_shards():
    cluster = NODES[0].GetCluster()
    late = 4
    lost = {shard.shard_id for shard in cluster.shards if shard.table != 3 and shard.leader_node_id == late}
    question = {"placement": "similar", "seeds": SKUS[:8], "budget": {"soft": {"seconds": 2}}}
    with frozen(NODES[late - 1]):
        whole = NODES[0].Recommend(**question)
        brief = NODES[0].Recommend(missing_ranges_only=True, **question)
        listed = souk("rec", "--session", "S4", "--budget", "2s", "--missing-ranges")["missing"]
    missing = {each.shard_id for each in whole.coverage.ranges if each.outcome not in (COMPLETE, SKIPPED)}
    assert whole.items and missing and missing <= lost, (missing, lost)
    assert missing <= {each.shard_id for each in brief.coverage.ranges} <= lost
    assert listed and {each["shard_id"] for each in listed} <= lost, listed


for each in LONE, MANY, NODES[0]:
    fill(each)
run(eighty_shards_on_three_loops_answer_like_two)
run(complete_coverage_lists_no_range_if_asked)
for factor in 3, 1:
    replicate(factor)
    run(every_node_answers_like_the_lone_one)
run(a_stage_asks_each_other_node_once)
run(a_late_node_costs_only_its_own_shards)
