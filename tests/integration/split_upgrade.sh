#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 900
# all: only
# releases: 0.1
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
souk_at 1 location put a > /dev/null 2>&1 || fail "location put"
for number in $(seq 12); do
  souk_at 1 sku put "s$number" --name s > /dev/null 2>&1 || fail "sku put"
  souk_at 1 stock set "s$number" a 5 > /dev/null 2>&1 || fail "stock set"
done
hold=$(souk_at 1 hold create s{1..12}:2@a --ttl 1h -o json | jq -r .hold_id)
node_stop 1

bin=$new
node_up 1
! souk_at 1 shard split 5 > "$folder/split.out" 2>&1 || fail "split before finalize"
grep -q 'souk cluster finalize' "$folder/split.out" || fail "it said: $(cat "$folder/split.out")"
souk_at 1 cluster finalize > /dev/null 2>&1 || fail "finalize"
souk_at 1 shard split 5 > "$folder/split.out" 2>&1 || fail "split: $(cat "$folder/split.out")"
for shard in 1 2 3 4; do
  souk_at 1 shard split "$shard" > "$folder/split.out" 2>&1 || fail "split: $(cat "$folder/split.out")"
done
node_kill 1
node_up 1
[ "$(shard_ids 1)" = "8 9 10 11 12 13 14 15 6 7" ] || fail "the shards are $(shard_ids 1)"
for number in $(seq 12); do
  souk_at 1 customer get "c$number" > /dev/null 2>&1 || fail "c$number is gone"
done
souk_at 1 hold commit "$hold" > /dev/null 2>&1 || fail "hold commit"
souk_at 1 hold fulfil "$hold" > /dev/null 2>&1 || fail "hold fulfil"
[ "$(souk_at 1 stock list -o json | jq -c '[.levels[] | [.on_hand, .available]] | unique')" = "[[3,3]]" ] ||
  fail "the levels are $(souk_at 1 stock list)"
for client in "$new" "$old"; do
  bin=$client souk_at 1 stock audit > "$folder/audit.out" 2>&1 || fail "audit: $(cat "$folder/audit.out")"
done
echo "ok - a store of the earlier release is split after finalize"
