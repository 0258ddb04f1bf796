#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# timeout: 200
# all: only
# Under writes a node loses a replica, gets another one without a restart, and answers for
# the shard all the while. One that is to go serves until its group can do without it, through
# restarts. With --release: nodes restarted without a replica.
. "$(dirname "$0")/shoppers.bash"
cluster_begin "$1"
cluster_form

members_are() { # SHARD "NODES"
  cluster_is 1 "[sorted(r['node_id'] for r in s['replicas'] if r['role'] == 'voter' and r['active'])
    for s in c['shards'] if s['shard_id'] == $1] == [[$2]]"
}
replica_of() { # SHARD NODE
  souk_at 1 cluster status -o json | python -c '
import json, sys
print(*[r["replica_id"] for s in json.load(sys.stdin)["shards"] if s["shard_id"] == int(sys.argv[1])
        for r in s["replicas"] if r["node_id"] == int(sys.argv[2])])' "$1" "$2"
}
node_2_is_missed() {
  cluster_is 1 "[r['active'] for s in c['shards'] if s['shard_id'] == 1 and s['from_leader']
    for r in s['replicas'] if r['node_id'] == 2] == [False]"
}

away_and_back() {
  souk_at 1 shard remove-replica 1 3 > /dev/null || fail "shard remove-replica"
  await "shard 1 to leave node 3" 30 members_are 1 "1, 2"
  await "node 3 to delete its rows" 30 grep -q 'a replica was discarded' "$folder/node3.log"
  souk_at 2 shard add-replica 1 3 > /dev/null || fail "shard add-replica"
  await "node 3 to vote again" 30 members_are 1 "1, 2, 3"
}
before=$(replica_of 1 3)
while_shopping live away_and_back
judged live 3
[ "$(replica_of 1 3)" != "$before" ] || fail "the same replica came back"
echo "ok - a node gets another replica of a shard without a restart"

# Of three voters one is down: the group needs the one that is to go, and it comes back.
before=$(replica_of 1 3)
node_kill 2
await "shard 1 to be led, and node 2 to be missed" 30 node_2_is_missed
souk_at 1 shard remove-replica 1 3 --yes > /dev/null || fail "shard remove-replica"
await "node 3 to hear of it" 20 cluster_is 3 "[r['leaving'] for s in c['shards'] if s['shard_id'] == 1
  for r in s['replicas'] if r['node_id'] == 3] == [True]"
node_kill 3
node_up 3
while_shopping leaving true
[ "$(replica_of 1 3)" = "$before" ] || fail "shard 1 has another replica on node 3"
node_up 2
await "shard 1 to leave node 3" 30 members_are 1 "1, 2"
souk_at 1 shard add-replica 1 3 > /dev/null || fail "shard add-replica"
await "node 3 to vote again" 30 members_are 1 "1, 2, 3"
judged leaving 3
echo "ok - a replica that is to go serves until its group can do without it"

# Nobody has missed the dead one yet, and no election gives anybody the time to.
# shellcheck disable=SC2046
lead 1 $(shard_ids 1)
node_kill 2
souk_at 1 shard remove-replica 1 3 --yes > /dev/null || fail "shard remove-replica"
await "shard 1 to be led, and node 2 to be missed" 30 node_2_is_missed
members_are 1 "1, 3" > /dev/null || fail "shard 1 let go of a voter that it needs"
node_up 2
await "shard 1 to leave node 3" 30 members_are 1 "1, 2"
souk_at 1 shard add-replica 1 3 > /dev/null || fail "shard add-replica"
await "node 3 to vote again" 30 members_are 1 "1, 2, 3"
echo "ok - a removal right after a death does not count on the dead"

[ -n "${SOUK_RELEASE_CHECK:-}${SOUK_TEST_LONG:-}" ] || exit 0

# Without one, before and after a restart.
souk_at 1 shard remove-replica 2 3 > /dev/null || fail "shard remove-replica"
await "shard 2 to leave node 3" 30 members_are 2 "1, 2"
for node in 2 1 2; do lead $node 2; done
history_judged live 3
node_stop 3
node_up 3
history_judged live 3
souk_at 3 shard add-replica 2 3 > /dev/null || fail "shard add-replica"
await "node 3 to vote again" 30 members_are 2 "1, 2, 3"
verified 1 2
node_stop 3
node_up 3
await_settled 3 "1, 2, 3"
echo "ok - a node answers for shards that it has no replica of, and gets one"
