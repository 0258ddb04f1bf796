#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 600
# all: only
# ci: always
# releases: 0.2
# Backups of this release and of 0.2, and a recovery, are restored onto clusters, shard by shard.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=tests/integration/python.bash
. "$(dirname "$0")/python.bash"
old=$("$(dirname "$0")/../lib/released.sh" "$1" 0.2) || skip "release 0.2 cannot be built"
cluster_begin "$1"
new=$bin
node_settings="--log-segment-bytes $((2 << 20))"
export SOUK_FOLDER=$folder SOUK_BIN=$bin
seeds=$loopback:7504,$loopback:7505
node_flags() { [ "$1" -le 3 ] || echo "--name n$1 --peer-port $((7500 + $1)) --join $seeds"; }

step() { SOUK_STEP=$1 python_with backup.py "${@:2}"; }
logged() { grep -q "$2" "$folder/node$1.log"; }
ledger() { souk_at "$1" stock movements -o json | python -c 'import json, sys
print(sorted((m["shard_id"], m["log_index"], m["sku_id"]) for m in json.load(sys.stdin)["movements"]))'; }
manifest() { # FACTOR NODE...
  printf 'apiVersion: souk.dev/v1\nkind: Cluster\nspec:\n  deadAfter: 10m\n  replicationFactor: %s\n  nodes:\n' "$1"
  printf '    - {name: n%s}\n' "${@:2}"
}
restore() { # BACKUP NODE... [-- FLAG...]
  local backup=$1 nodes=() node
  shift
  while [ $# -gt 0 ] && [ "$1" != -- ]; do nodes+=("$1") && shift; done
  for node in "${nodes[@]}"; do
    node_start "$node" --restore "$folder/$backup" --manifest "$folder/cluster.yaml" "${@:2}"
  done
}
refused() { # WORDS BACKUP NODE [FLAG...]
  : > "$folder/node$3.log"
  restore "$2" "$3" -- "${@:4}"
  await "node $3 to be refused: $1" 30 logged "$3" "cannot restore: .*$1"
  ! wait "${node_pid[$3]}" || fail "node $3 exits with 0"
}
serving() { # NODE...
  local node
  for node; do await "node $node to answer" 90 node_answers "$node"; done
  souk_at "$1" apply -f "$folder/cluster.yaml" --wait --timeout 90s > "$folder/apply.out" 2>&1 || fail "apply: $(cat "$folder/apply.out")"
  souk_at "$1" stock audit > "$folder/audit.out" 2>&1 || fail "audit: $(cat "$folder/audit.out")"
}
discard() { # NODE...
  local node
  node_kill "$@"
  for node; do rm -r "$folder/node$node" "$folder/node$node.log"; done
}

# A ledger from before two splits and after them, holds over all shards, and SKUs with names that no
# compression hides.
old_cluster() { # BACKUP
  cluster_form
  SOUK_ADDRESS=$(address 1) step backup 1 2 3
  for shard in "$(ledger 1 | cut -c3)" 5; do souk_at 1 shard split "$shard" > /dev/null || fail "shard split $shard"; done
  step sell 1
  for number in $(seq 12); do
    python -c 'import os; print(os.urandom(40).hex())' > "$folder/mark$number"
    souk_at 1 sku put "M$number" --name "$(< "$folder/mark$number")" > /dev/null
  done
  "$bin/souk" --address "$(address 1)" backup create "$folder/$1" > /dev/null || fail "backup create"
  ledger 1 > "$folder/ledger"
}

old_cluster split
manifest 3 4 5 6 > "$folder/cluster.yaml"
restore split 4 5 -- --zone a
refused "one zone would hold 2" split 6 --zone b
for node in 4 5; do await "node $node to name the cause too" 30 logged $node "cannot restore: one zone would hold 2"; done
wait "${node_pid[4]}" "${node_pid[5]}" || true

manifest 3 4 5 6 7 8 > "$folder/cluster.yaml"
echo '    - {name: n9, role: reader}' >> "$folder/cluster.yaml"
manifest 1 4 5 6 > "$folder/other.yaml"
sed 's/deadAfter: 10m/deadAfter: soon/' "$folder/cluster.yaml" > "$folder/bad.yaml"
head -c -20 "$folder/split/backup.souk" > "$folder/short"
restore split 4 9
await "the first seed to name who is missing" 30 logged 4 'waiting to restore.*for="n5,n6,n7,n8"'
refused "n5 and n4 have different backups" backup 5
refused "different manifests" split 5 --manifest "$folder/other.yaml"
refused "different values of a setting" split 5 --session-gap-s 60
refused "bad.yaml:4:3: expected a duration" split 5 --manifest "$folder/bad.yaml"
sed 's/^spec:/&\n  shards: {sku: 2}/' "$folder/other.yaml" > "$folder/few.yaml"
refused "cannot be merged" split 5 --manifest "$folder/few.yaml"
refused "does not list n55" split 5 --name n55
refused "different choices of --rewind-time" split 5 --rewind-time "$(date -u +%FT%RZ)"
refused truncated short 5
[ ! -e "$folder/node5" ] || fail "a refused restore left files"
echo "ok - a node with another backup, manifest or setting is refused, and writes nothing"

restore split 5
await "node 5 to report" 30 logged 4 'waiting to restore.*for="n6,n7,n8"'
kill -STOP "${node_pid[5]}" # so nobody can finish
restore split 6 7 8
for node in 4 6 7 8; do await "node $node to copy" 60 logged $node "shards are copied"; done
node_kill 4 5 6 7
rm -r "$folder/node7"
restore split 4 5 6 7
serving 4 5 6 7 8 9
logged 4 "resuming an interrupted restore" || fail "the first seed did not keep its plan"
[ "$(ledger 8)" = "$(< "$folder/ledger")" ] || fail "the ledger differs"
step restored 6
step restored 9
for shard in $(shard_ids 4); do souk_at 4 shard verify "$shard" > /dev/null || fail "the replicas of shard $shard differ"; done
echo "ok - five voters and a reader restore split shards, also after interruptions and a lost disk"

node_stop 6
restore split 6
node_kill 7
rm -r "$folder/node7"
refused "runs without restoring" split 7
node_start 7
serving 6 7
logged 6 "restored from that backup already" || fail "a repeated restore is not reported"
node_stop 6
refused "not empty" backup 6
rm -r "$folder/node6"
discard 4 5 7 8 9
echo "ok - a repeated command starts on what is there, and an emptied node has to join"

step sell 1
node_kill 1 2 3
manifest 1 4 5 6 > "$folder/cluster.yaml"
"$bin/soukd" --dir "$folder/node3" --recover --recover-from "$folder/node2" --recover-to "$folder/recovered" \
  > "$folder/recover.log" 2>&1 || fail "recovering into a backup"
[ "$(ls "$folder/recovered")" = backup.souk ] || fail "the recovery left $(ls "$folder/recovered")"
for left in before-recovery restoring; do [ ! -e "$folder/node3/$left" ] || fail "the survivor has $left"; done
restore recovered 4 5 6 -- --no-serve
for node in 4 5 6; do wait "${node_pid[$node]}" || fail "node $node did not restore"; done
for number in $(seq 12); do
  holders=$(grep -rlFf "$folder/mark$number" "$folder"/node[456] | cut -d/ -f1-"$(tr -cd / <<< "$folder//" | wc -c)" | sort -u | wc -l)
  [ "$holders" = 1 ] || fail "the files of $holders nodes have the SKU M$number"
done
for node in 4 5 6; do node_start $node; done
serving 4 5 6
step recovered 5
! grep -q 'a replica was discarded' "$folder"/node[456].log || fail "a replica had to move"
discard 4 5 6
echo "ok - a recovery becomes a backup, of which each node stores only its own shards"

rm -r "$folder"/node[123] "$folder/backup"
bin=$old SOUK_BIN=$old
old_cluster released
node_kill 1 2 3
bin=$new
manifest 3 4 5 6 7 > "$folder/cluster.yaml"
certs=$folder/certs
{ "$bin/souk" cert authority "$certs" && "$bin/souk" cert node "$certs" node; } > /dev/null 2>&1 || fail "souk cert"
restore released 4 5 6 7 -- --peer-tls-authority "$certs/authority.pem" --peer-tls-certificate "$certs/node.pem" \
  --peer-tls-key "$certs/node.key"
serving 4 5 6 7
[ "$(ledger 7)" = "$(< "$folder/ledger")" ] || fail "the ledger of release 0.2 differs"
step restored 7
echo "ok - a backup of release 0.2 is restored onto four nodes, over TLS"
