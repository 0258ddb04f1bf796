#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# timeout: 400
# all: only
# Nodes that are wiped, removed, moved or started twice, under the names that they keep.
# shellcheck source=cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=probes.bash
. "$(dirname "$0")/probes.bash"
# shellcheck source=seeds.bash
. "$(dirname "$0")/seeds.bash"
cluster_begin "$1"

id_of() { # NODE
  souk_at "$1" cluster status -o json | python -c '
import json, sys
print(max(n["node_id"] for n in json.load(sys.stdin)["nodes"] if n["peer_address"] == sys.argv[1]))' "$(peer_address "$1")"
}
clusters_created() { cat "$folder"/node?.log | grep -c 'created a cluster'; }

start 1 2 4
await "node 1 to wait for node 3" 20 logged 1 "waiting to join.*:7503"
sleep 3 # longer than the first seed listens
[ ! -e "$folder/node1/identity" ] || fail "a cluster was created while a seed did not answer"
start 3
await_ready 1 2 3 4
await_whole 4 4
stock_up 4
echo "ok - no cluster is created until every seed answers"

said=$("$bin/soukd" --dir "$folder/twin" --port 0 --peer-listen "$loopback" --name n2 --join "$(seeds)" 2>&1) &&
  fail "a second node joined under the name of a running one"
grep -q "already has the name 'n2'" <<< "$said" || fail "the twin said: $said"
await_whole 2 4
echo "ok - a name that is in use is refused"

# Node 3 misses the arrival of node 5, which then leads everything.
stop 3
start 5
await_ready 5
five=$(id_of 5)
leads_all() {
  for shard in $(shard_ids 5); do souk_at 5 shard transfer "$shard" "$five" || true; done
  cluster_is 5 "all(s['from_leader'] and s['leader_node_id'] == $five for s in c['shards'])"
}
await "node 5 to lead" 30 leads_all
start 3
await_ready 3
await_whole 3 5
echo "ok - a node that was down catches up from leaders that it has never met"

stop 1 2 3 4 5
ports=7600
start 1 2 3 4 5
await_ready 1 2 3 4 5
await "the directory to have the new addresses" 30 cluster_is 4 \
  "all(n['connected'] and ':76' in n['peer_address'] for n in c['nodes'])"
echo "ok - five nodes re-form when all addresses change at once"

old=$(id_of 4)
souk_at 1 cluster remove-node "$old" --yes > /dev/null
await_whole 1 4
await "node 4 to know that it was removed" 20 probe_says 4 /health/ready "removed*503"
stop 4
start 4
await_ready 4
await_whole 1 5
[ "$(id_of 4)" != "$old" ] || fail "a removed node kept its id"
has_stock 4 100
echo "ok - a removed node rejoins under its name when it is restarted"

old=$(id_of 5)
stop 5
souk_at 1 cluster remove-node "$old" --yes > /dev/null
await_whole 1 4
stop 2
start 5
await "node 5 to learn that it was removed" 30 probe_says 5 /health/ready "removed*503"
! logged 5 'old data is discarded' || fail "data was discarded before every replica released it"
start 2
await_ready 5
await_whole 1 5
echo "ok - a node removed while it was down keeps its data until no shard can need it, then rejoins"

apply() { # NODE...
  {
    printf 'apiVersion: souk.dev/v1\nkind: Cluster\nspec:\n  replicationFactor: 3\n  nodes:\n'
    printf '    - name: n%s\n' "$@"
  } | souk_at 1 apply -f - --wait --timeout 60s > "$folder/apply.log" 2>&1 || fail "apply for nodes $*"
}
apply 1 2 3 4 5
apply 1 2 3
await "node 5 to know that it was removed" 20 probe_says 5 /health/ready "removed*503"
node_kill 2
rm -r "$folder/node2"
start 2
end=$((SECONDS + 60))
until is_ready 2; do [ $SECONDS -lt $end ] || fail "node 2 never became ready"; done
cluster_is 1 "all(any(r['node_id'] == $(id_of 2) for r in s['replicas']) for s in c['shards'])" > /dev/null ||
  fail "a wiped node was ready while shards still lacked their third replica"
echo "ok - under a manifest, a wiped node is ready only when its shards are whole again"

cluster_is 1 "len(c['nodes']) == 3" > /dev/null || fail "a node that the manifest dropped came back unasked"
apply 1 2 3 4 5
await_ready 4 5
has_stock 5 100
echo "ok - running nodes that the manifest dropped rejoin when it lists them again"

kill -STOP "${node_pid[4]}"
cp -r "$folder/node4" "$folder/node6"
node_start 6 --name n4
await_ready 6
kill -CONT "${node_pid[4]}"
await "the old process to be refused" 30 logged 4 'a node refuses this one.*ALREADY_EXISTS'
await "the old process to be unready" 30 probe_says 4 /health/ready "no quorum*503"
souk_at 4 --deadline 1s stock set MUG berlin 1 > /dev/null 2>&1 && fail "a superseded process wrote"
has_stock 6 100
node_kill 4
echo "ok - a node whose host went silent is taken over, and the old process stays out"

souk_at 1 backup create "$folder/backup" > /dev/null 2>&1 || fail "backup create"
stop 1 2 3
rm -r "$folder"/node[123]
start 1 2 3
await "the seeds to try the surviving members" 40 logged 1 "waiting to join.*:760[56]"
sleep 3
[ "$(clusters_created)" = 1 ] || fail "seeds that were all wiped created a second cluster"
echo "ok - wiped seeds create no cluster while a member of the old one runs"

node_kill 1 2 3 5 6
rm -r "$folder"/node[123]
"$bin/soukd" --dir "$folder/node2" --restore "$folder/backup" --no-serve >> "$folder/node2.log" 2>&1 || fail "restore"
start 1 2 3
await_ready 1 2 3
await_whole 1 3
has_stock 1 100
cp "$folder/node5/identity" "$folder/identity5"
start 5
await "the old node to be refused" 30 logged 5 'cannot start: .* is in another cluster'
cmp -s "$folder/node5/identity" "$folder/identity5" || fail "a node of the old cluster gave up its data"
! is_ready 5 || fail "a node of the old cluster is ready"
echo "ok - a seed with a restored store creates the cluster, and nodes of the old one keep their data"
