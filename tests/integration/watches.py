# SPDX-License-Identifier: Apache-2.0
"""The cases of watches.sh."""
import time

from nodes import frozen, given, lead_all, refusal, run

FIRST, SECOND, THIRD = given()


def watch_at(node):
    watch = node.WatchStock(sku_ids=["MUG"])
    next(each for each in watch if each.snapshot.complete)
    next(each for each in watch if each.HasField("heartbeat"))  # it has nothing left to ask
    return watch


def a_watch_goes_on_when_its_node_loses_the_replica(shard_id):
    watch = watch_at(THIRD)
    FIRST.RemoveReplica(shard_id=shard_id, node_id=3)
    for _ in range(200):
        if any(len(shard.replicas) == 2 for shard in FIRST.GetCluster().shards):
            break
        time.sleep(0.1)
    for on_hand in 1, 2, 3:
        FIRST.SetStock(sku_id="MUG", location_id="a", on_hand=on_hand)
        changes = next(each for each in watch if each.changes.changes).changes.changes
        assert changes[-1].movement.after.on_hand == on_hand


def a_watch_ends_when_its_node_hears_no_other():
    watch = watch_at(SECOND)
    with frozen(FIRST, THIRD):
        assert refusal(lambda: list(watch)) == "UNAVAILABLE"


lead_all(FIRST, 1)
FIRST.UpsertLocation(location={"location_id": "a"})
made = FIRST.UpsertSku(sku={"sku_id": "MUG", "name": "Mug"})
run(a_watch_goes_on_when_its_node_loses_the_replica, made.stamp.shard_id)
run(a_watch_ends_when_its_node_hears_no_other)
