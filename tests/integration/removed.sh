#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# timeout: 150
# all: only
# A node is removed while it is down, comes back, and wins a shard that cannot do without it. The
# directory has let it go, so it never hears that it is to hand over.
. "$(dirname "$0")/cluster.bash"
cluster_begin "$1"
cluster_form
directory=1000000

await_members() { # SHARD "NODES"
  await "shard $1 to be on $2" 30 cluster_is 1 "[sorted(r['node_id'] for r in s['replicas'])
    for s in c['shards'] if s['shard_id'] == $1 and s['from_leader']] == [[$2]]"
}

# The directory's leader sees nothing of shard 5, the customers'.
souk_at 1 shard remove-replica 5 1 --yes > /dev/null || fail "shard remove-replica"
await_members 5 "2, 3"
lead 3 5

# Only node 3 has the newest entry, so only it can be elected.
node_kill 2
souk_at 3 --deadline 500ms customer put C-1 > /dev/null 2>&1 && fail "a write without a majority"
node_kill 3
node_up 2
lead 1 $directory
souk_at 1 cluster remove-node 3 --yes > /dev/null || fail "cluster remove-node"
await_members $directory "1, 2"

node_start 3
await_members 5 "2"
souk_at 1 customer put C-2 > /dev/null || fail "a write without node 3"
echo "ok - a removed node that has not heard of it gives up its lead, and leaves"
