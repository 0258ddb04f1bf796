#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# all: only
# targets: soukd souk
# timeout: 600
# Three nodes with the smallest memory budget evict buyers, who still get their own history. With a larger
# budget the evidence is rebuilt, through a failover, a restart and a split.
# shellcheck source=cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=python.bash
. "$(dirname "$0")/python.bash"
cluster_begin "$1"
budget=268435456
node_flags() { echo --flush-interval-ms 200 --memory-budget-bytes $budget; }
evidence_is() { # NODE EXPRESSION
  souk_at "$1" rec rebuild --status -o json | python -c '
import json, sys
status = json.load(sys.stdin)
actors = sum(int(shard["actors"]) for shard in status["shards"])
evicted = [shard for shard in status["shards"] if "BUYER" in str(shard.get("evicted"))]
sys.exit(not eval(sys.argv[1]))' "$2"
}
cluster_form
export ADMIN COUNT_FILE=$folder/actors
ADMIN=$(port 2 admin)
python_with eviction.py 2
actors=$(< "$COUNT_FILE")
souk_at 1 rec rebuild > /dev/null || fail "souk rec rebuild"
evidence_is 1 "evicted and actors < $actors and not status['rebuilding']" || fail "a rebuild without room"
[[ $(souk_at 1 status) = *"evicted from memory on 1 of 1 customer shards: buyers too"* ]] || fail "the status hides it"
echo "ok - a rebuild without room ends, and says that buyers are left out"

budget=2147483648
small_nodes_are() { [ "$(souk_at 1 status -o json | jq -c '[.conditions[] | select(.reason == "SMALL_NODE").node_id]')" = "$1" ]; }
small_nodes_are '[]' || fail "one of three equal nodes counts as small"
for node in 1 2 3; do
  [ $node != 3 ] || await "the status to name the one small node" 60 small_nodes_are '[3]'
  node_stop $node
  node_up $node
done
echo "ok - the status names the node that makes the others evict"
await "the rebuild to begin by itself" 60 evidence_is 1 "status['rebuilding']"
leader=$(leader_of 1 5)
other=$((leader % 3 + 1))
node_kill "$leader"
await "a new leader" 30 others_lead "$leader"
node_up "$leader"
await "a split" 120 souk_at "$other" shard split 5 > /dev/null
await "all but the erased buyer to be back" 120 \
  evidence_is "$other" "actors == $actors and not evicted and not status['rebuilding']"
[[ $(souk_at "$other" status) != *evicted* ]] || fail "the status still reports eviction"
echo "ok - a larger budget brings everybody back, except who was erased"
settled=${settled/== 6/== 7} # shards
await_settled 1 "1, 2, 3"
# shellcheck disable=SC2046
verified 1 $(shard_ids 1)
echo "ok - replicas are equal"
