#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 600
# all: only
# Every feature against every kind of identity, on three nodes, and again after a split and a restart.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=tests/integration/python.bash
. "$(dirname "$0")/python.bash"
cluster_begin "$1"
cluster_form

SOUK_STEP=begin python_with identities.py 1 2 3
souk_at 1 shard split 5 > "$folder/out" 2>&1 || fail "the split: $(cat "$folder/out")"
node_kill 1 2 3
for node in 1 2 3; do node_start "$node"; done
for node in 1 2 3; do await "node $node to answer" 60 node_answers "$node"; done
for shard in $(shard_ids 1); do
  await "replicas of shard $shard to agree" 60 souk_at 1 shard verify "$shard"
done
SOUK_STEP=restarted python_with identities.py 1 2 3
