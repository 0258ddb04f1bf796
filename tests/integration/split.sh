#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 600
# all: only
# ci: always
# One node with the default shards splits its customer shard, grows to five nodes and six
# customer shards under load, loses nodes during splits, and is restored and recovered. Node 9
# has the same shop and is never split.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=tests/integration/python.bash
. "$(dirname "$0")/python.bash"
cluster_begin "$1"
node_settings="--log-segment-bytes $((2 << 20)) --hash-seed 7 --arrivals-explored-percent 0"
export SOUK_FOLDER=$folder SOUK_BIN=$bin
node_flags() { echo "--name n$1"; }

step() { SOUK_STEP=$1 python_with split.py 9 "${@:2}"; }
refused() { # WORDS COMMAND...
  local words=$1
  shift
  ! "$@" > "$folder/refused.out" 2>&1 || fail "not refused: $*"
  grep -q "$words" "$folder/refused.out" || fail "$* said: $(cat "$folder/refused.out")"
}
manifest() { # SKU_SHARDS CUSTOMER_SHARDS [PAUSED]
  cat > "$folder/cluster.yaml" << END
apiVersion: souk.dev/v1
kind: Cluster
spec:
  paused: ${3:-false}
  shards: {sku: $1, customer: $2}
  nodes: [{name: n1}, {name: n2}, {name: n3}, {name: n4}, {name: n5}]
END
}
apply() { souk_at 1 apply -f "$folder/cluster.yaml" "$@"; }

node_up 9
node_up 1
step standalone 1
refused "no data shard 77" souk_at 1 shard split 77
node_kill 1
node_up 1
step unchanged 1

souk_at 1 cluster init > /dev/null 2>&1 || fail "cluster init"
manifest 4 2
apply > "$folder/apply.out" 2>&1 || fail "apply: $(cat "$folder/apply.out")"
for node in 2 3 4 5; do node_up "$node" --join "$(peer_address 1)"; done
apply --wait --timeout 200s > "$folder/apply.out" 2>&1 || fail "apply: $(cat "$folder/apply.out")"
manifest 4 4
step grow 1 2 3 4 5
refused "spec.shards.customer" souk_at 1 shard split 8
manifest 4 3
refused "cannot be merged" apply
manifest 1025 4
refused "at most 1024 SKU shards" apply
manifest 4 65
refused "virtual bucket" apply
echo "ok - fewer shards and too many are refused"

manifest 4 4 true
apply > /dev/null 2>&1 || fail "pausing"
step faults 1 2 3 4 5
for node in 1 2 3 4 5; do
  kill -9 "${node_pid[$node]}" 2> /dev/null || true
  wait "${node_pid[$node]}" 2> /dev/null || true
  node_start "$node"
done
for node in 1 2 3 4 5; do await "node $node to answer" 60 node_answers "$node"; done
await "the interrupted split to end" 60 souk_at 2 shard split "$(< "$folder/interrupted")"
step unchanged 1 2 3 4 5
for shard in $(shard_ids 1); do
  await "replicas of shard $shard to agree" 30 souk_at 1 shard verify "$shard"
done

await "a backup" 60 souk_at 3 backup create "$folder/backup"
node_kill 1 2 3 4 5
node_up 6 --restore "$folder/backup"
step unchanged 6
souk_at 6 cluster init > /dev/null 2>&1 || fail "cluster init after the restore"
node_up 7 --join "$(peer_address 6)"
await "a split after the restore" 90 souk_at 7 shard split "$(shard_ids 6 | tr ' ' '\n' | sort -n | sed -n 5p)"
step unchanged 6 7
node_kill 6 7
node_up 5 --recover --recover-from "$folder/node2,$folder/node3,$folder/node4"
step unchanged 5
node_kill 5 9

node_up 8
"$bin/souk" demo store "$folder/store" --events 60000 > /dev/null 2>&1 || fail "demo store"
import_events() { souk_at 8 import events "$folder/store/events.csv" -o json 2> "$folder/import.err"; }
import_events > "$folder/import.json" &
importing=$!
await "the import to begin" 30 cluster_is 8 'c["shards"][4]["applied_index"] > 3'
souk_at 8 shard split 5 > /dev/null || fail "a split during an import"
wait "$importing" || fail "the import did not resume: $(cat "$folder/import.err")"
import_events > "$folder/again.json" || fail "the repeated import"
grep -q '"applied": 0' "$folder/again.json" || fail "lines were lost: $(cat "$folder/again.json")"
rows=$(($(wc -l < "$folder/store/events.csv") - 1))
souk_at 8 export events "$folder/exported.csv" > /dev/null 2>&1 || fail "export"
[ $(($(wc -l < "$folder/exported.csv") - 1)) = "$rows" ] || fail "not $rows events"
node_stop 8
echo "ok - an import resumes across a split, and applies each line once"
