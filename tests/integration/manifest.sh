#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 120
# souk diff and souk apply: exit codes, errors by line and column, and manual moves beside a
# manifest. scale.sh has the long cases.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/cluster.bash"
cluster_begin "$1"
example=$(dirname "$0")/../../deploy/cluster-3.yaml
edited=$folder/m.yaml
node_flags() { echo --name "n$1" --log-segment-bytes $((2 << 20)); }
cluster_form

exits() { # CODE TEXT COMMAND...
  local wanted=$1 text=$2 code=0
  shift 2
  souk_at 2 "$@" > "$folder/out" 2>&1 || code=$?
  if [ "$code" != "$wanted" ] || ! grep -qF -- "$text" "$folder/out"; then
    fail "souk $* exited $code, not $wanted with '$text': $(cat "$folder/out")"
  fi
}
refused() { # SED-SCRIPT TEXT
  sed "$1" "$example" > "$edited"
  exits 2 "m.yaml:$2" diff -f "$edited"
  exits 1 "m.yaml:$2" apply -f "$edited"
}
refused 's/Factor: 3/Factor: 4/' '8:3: spec.replicationFactor: the replication factor must be'
refused 's/Factor: 3/Factor: many/' '8:3: spec.replicationFactor:'
refused 's/Factor: 3/Factor: 5/' '9:3: spec.nodes: 5 replicas need'
refused 's/replicationFactor: 3/shards: {sku: 2}/' '8:12: spec.shards.sku: the cluster has 4'
refused 's/replicationFactor: 3/deadAfter: soon/' '8:3: spec.deadAfter: expected a duration'
refused 's/zone: b/zoen: b/' '11:18: spec.nodes[1].zoen: unknown field'
refused 's/zone: b/zone: a/' '9:3: spec.nodes: one zone would hold 2'
refused 's/n3/n1/' '12:8: spec.nodes[2].name: node n1 is listed twice'
refused 's/: Cluster/: Flock/' '6:1: kind: unknown kind'
exits 1 'prefer_leader' diff -f "$example"
cluster_is 1 'c["placement"]["generation"] == 0' > /dev/null || fail "a spec was stored"
echo "ok - a bad manifest is refused with line, column and cause, and changes nothing"

voters_are() { # SHARD "NODES"
  cluster_is 2 "[[(r['node_id'], r['role']) for r in s['replicas']] for s in c['shards']
    if s['shard_id'] == $1 and s['from_leader']] == [[(node, 'voter') for node in [$2]]]"
}
for node in 2 3; do exits 0 begun shard remove-replica 1 $node --yes; done
await "shard 1 to be on node 1 alone" 30 voters_are 1 1
node_kill 3
exits 0 begun shard add-replica 1 3
exits 0 begun shard remove-replica 1 1 --yes
exits 1 'apart from any that are leaving' shard remove-replica 1 3 --yes
exits 0 begun shard add-replica 1 1
exits 0 begun shard remove-replica 1 3 --yes
await "the move of shard 1 to be called off" 30 voters_are 1 1
node_up 3
echo "ok - adding the last voter again calls off its move"

exits 0 begun shard add-replica 1 3
exits 0 begun shard remove-replica 1 1 --yes
await "shard 1 to move to node 3" 30 voters_are 1 3
echo "ok - removing every old replica right after adding a new one completes"

exits 0 'reached after' apply -f "$example" --wait --timeout 60s
cluster_is 1 'sorted(n["sku_leaders"] for n in c["nodes"]) == [0, 0, 4] and (
  all(len(s["replicas"]) == 3 for s in c["shards"]))' > /dev/null || fail "not repaired, or the leaders are spread"
exits 0 'Cluster unchanged (generation 1): 0 steps' apply -f - < "$example"
exits 0 '"differs": false' diff -f "$example" -o json
echo "ok - a manifest repairs and balances, and applying it again changes nothing"

exits 1 PLACEMENT_MANAGED shard remove-replica 1 3 --yes
sed 's/replicationFactor: 3/paused: true/' "$example" > "$edited"
exits 0 '+ paused: true' apply -f "$edited"
exits 0 begun shard remove-replica 1 3 --yes
await "status to exit 3" 30 cluster_is 2 'c["placement"]["under_replicated_shard_ids"] == [1]'
exits 3 'under-replicated shards: 1' status
echo "ok - manual changes need a pause, and status exits 3 while a shard lacks a replica"

exits 1 'timed out waiting for node n4 to join' apply -f "${example/3.yaml/6.yaml}" --wait --timeout 1s
echo "ok - waiting names the node that is missing"
