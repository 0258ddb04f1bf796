#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 900
# all: only
# A store that the earlier release created is split once the upgrade is finalized.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/cluster.bash"
old=$("$(dirname "$0")/../lib/released.sh" "$1")
cluster_begin "$1"
new=$bin

bin=$old
node_up 1
for number in $(seq 12); do
  souk_at 1 customer put "c$number" > /dev/null 2>&1 || fail "customer put"
done
node_stop 1

bin=$new
node_up 1
! souk_at 1 shard split 5 > "$folder/split.out" 2>&1 || fail "split before finalize"
grep -q 'souk cluster finalize' "$folder/split.out" || fail "it said: $(cat "$folder/split.out")"
souk_at 1 cluster finalize > /dev/null 2>&1 || fail "finalize"
souk_at 1 shard split 5 > "$folder/split.out" 2>&1 || fail "split: $(cat "$folder/split.out")"
node_kill 1
node_up 1
[ "$(shard_ids 1)" = "1 2 3 4 6 7" ] || fail "the shards are $(shard_ids 1)"
for number in $(seq 12); do
  souk_at 1 customer get "c$number" > /dev/null 2>&1 || fail "c$number is gone"
done
echo "ok - a store of the earlier release is split after finalize"
