#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 120
# all: only
# What an operator is told while a node hangs with its connections open.
. "$(dirname "$0")/cluster.bash"
cluster_begin "$1"
cluster_form
await "every node to be ready" 20 cluster_is 2 "all(k['reason'] != 'NOT_READY' for k in c.get('conditions', []))"
counted() { # NODE METRIC
  souk_at "$1" node "$1" | awk -v name="$2" '$1 == name { print $2 }'
}
souk_at 2 status > /dev/null || fail "a cluster that is whole is called unhealthy"
terms=$(counted 2 souk_raft_terms_total)
kill -STOP "${node_pid[1]}"
await "others to lead" 20 others_lead 1

souk_at 2 shard verify 1 > "$folder/verify.out" 2>&1 && fail "verified without one replica"
grep -q "2 of 3 replicas answered, and agree" "$folder/verify.out" || fail "$(cat "$folder/verify.out")"
echo "ok - a replica that is silent is not said to differ"

await "no leader to hear node 1" 20 cluster_is 2 \
  "not any(r['active'] for s in c['shards'] for r in s['replicas'] if r['node_id'] == 1)"
cluster_is 2 "not c['nodes'][0]['ready']" > /dev/null || fail "a node that hangs is called ready"
echo "ok - a node that no leader hears is not ready"

[ "$(counted 2 souk_raft_terms_total)" -gt "$terms" ] || fail "no election was counted"
echo "ok - elections are counted"

kill -STOP "${node_pid[3]}"
all_leaderless() { [ "$(counted 2 souk_shards_leaderless)" = 5 ]; }
await "node 2 to count its shards as leaderless" 20 all_leaderless
souk_at 2 status > /dev/null && fail "a cluster without a quorum is called healthy"
echo "ok - shards without a leader are counted, and are not healthy"
