#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: mutants
# targets: soukd souk
# timeout: 300
# all: only
# One event crashes every node that applies it.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/../integration/cluster.bash"
# shellcheck source=tests/integration/probes.bash
. "$(dirname "$0")/../integration/probes.bash"
cluster_begin "${SOUK_BUILD_ROOT:-$(dirname "$1")}/mutants"
ulimit -c 0
export SOUK_MUTANT=apply_crashes
node_settings="--log-segment-bytes $((2 << 20))"
record() { # NODE DETAIL
  souk_at "$1" call RecordEvents --deadline 2s "{\"events\": [{\"eventId\": \"$2\", \"customerId\": \"ann\",
    \"kind\": \"EVENT_KIND_VIEW\", \"skuId\": \"MUG\", \"detail\": \"$2\"}]}"
}
details_are() { [ "$(souk_at "$1" call ListEvents '{}' | jq -r '[.. | .detail? // empty | select(. != "")] | sort | join(" ")')" = "$2" ]; }
# Restarts what has crashed, as an init system would.
majority_has_stopped() {
  for node in 1 2 3; do kill -0 "${node_pid[$node]}" || node_start $node; done
  is_ready 1 && is_ready 2 && is_ready 3 &&
    cluster_is 1 "sum(x['reason'] == 'REPLICA_STOPPED' for x in c['conditions']) >= 2"
}

cluster_form
{ souk_at 1 location put main && souk_at 1 sku put MUG && souk_at 1 stock set MUG main 5 && record 1 before; } > /dev/null
lead 1 5
! record 1 crash > /dev/null 2>&1 || fail "the event was acknowledged"
await "a majority to stop the replica" 120 majority_has_stopped
stopped=$(jq '[.conditions[] | select(.reason == "REPLICA_STOPPED")][0].node_id' "$folder/status.json")
index=$(sed -n 's/^soukd: crashed .* shard 5, index \([0-9]*\);.*/\1/p' "$folder/node$stopped.log" | uniq)
grep -q "shard 5 is stopped here, because the log entry at index $index " "$folder/status.json" || fail "no index in the status"
for node in 1 2 3; do
  order=$(souk_at $node hold create MUG --customer bob -o json | jq -er .hold_id)
  souk_at $node hold commit "$order" > /dev/null || fail "no checkout on node $node"
done
echo "ok - the nodes stop that replica, name the entry, and keep selling"

for node in 1 2 3; do node_stop $node; done
cp -a "$folder/node$stopped" "$folder/node4"
refuses() { # TEXT FLAG...
  ! "$bin/soukd" --dir "$folder/node4" --recover --no-serve "${@:2}" 2> "$folder/out" || fail "recovered with ${*:2}"
  grep -q -e "$1" "$folder/out" || fail "--recover ${*:2} said: $(cat "$folder/out")"
}
refuses "--stop-before 5:$index"
refuses "expected SHARD:INDEX" --stop-before 5
refuses "no survivor has it" --stop-before 77:1
refuses "its log ends at" --stop-before 5:999999
node_up 4 --recover --stop-before "5:$index"
grep -q "discarding the end.* shard=5 first_index=$index .*erasures" "$folder/node4.log" || fail "recovery hid its loss"
record 4 after > /dev/null
details_are 4 "after before" || fail "the events after the recovery"
[ "$(souk_at 4 stock list -o json | jq '.levels[0].committed')" = 3 ] || fail "the recovery lost orders"
echo "ok - recovery stops before the entry only when told to, and says what it gives up"

mkdir "$folder/fixed"
cp "$bin/soukd" "$folder/fixed"
for node in 1 2 3; do SOUK_MUTANT='' bin=$folder/fixed node_start $node; done
await "the entry to be applied" 40 details_are 1 "before crash"
await_settled 1 "1, 2, 3"
verified 1 5
echo "ok - another build tries the entry again"
