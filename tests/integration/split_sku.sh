#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 900
# all: only
# ci: always
# One node with the default shards grows to five nodes with 8 SKU and 4 customer shards while it
# sells. Then every replica moves, and the store is restored and recovered. Node 9 has the same
# shop and is never split.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=tests/integration/python.bash
. "$(dirname "$0")/python.bash"
cluster_begin "$1"
node_settings="--log-segment-bytes $((2 << 20)) --hash-seed 7 --arrivals-explored-percent 0"
export SOUK_FOLDER=$folder SOUK_BIN=$bin
node_flags() { echo "--name n$1"; }

step() { SOUK_STEP=$1 python_with split_sku.py 9 "${@:2}"; }
manifest() { # NODE...
  printf 'apiVersion: souk.dev/v1\nkind: Cluster\nspec:\n  shards: {sku: 8, customer: 4}\n  nodes:\n'
  printf '    - {name: n%s}\n' "$@"
}
replicas_agree() { # NODE
  for shard in $(shard_ids "$1"); do
    await "replicas of shard $shard to agree" 60 souk_at "$1" shard verify "$shard"
  done
}

node_up 9
node_up 1
step standalone 1
node_kill 1
node_up 1
step unchanged 1

souk_at 1 cluster init > /dev/null 2>&1 || fail "cluster init"
manifest 1 > "$folder/cluster.yaml"
echo "  replicationFactor: 1
  paused: true" >> "$folder/cluster.yaml"
souk_at 1 apply -f "$folder/cluster.yaml" > "$folder/apply.out" 2>&1 || fail "$(cat "$folder/apply.out")"
for node in 2 3 4 5; do node_up "$node" --join "$(peer_address 1)"; done
manifest 1 2 3 4 5 > "$folder/cluster.yaml"
step grow 1 2 3 4 5
replicas_agree 1

for node in 6 7 8; do node_up "$node" --join "$(peer_address 1)"; done
manifest 6 7 8 > "$folder/cluster.yaml"
souk_at 6 apply -f "$folder/cluster.yaml" --wait --timeout 400s > "$folder/apply.out" 2>&1 ||
  fail "moving every replica: $(tail "$folder/apply.out")"
node_kill 1 2 3 4 5
step unchanged 6 7 8
replicas_agree 6

await "a backup" 60 souk_at 7 backup create "$folder/backup"
node_kill 6 7 8
node_up 10 --restore "$folder/backup"
step copied 10
node_kill 10
node_up 6 --recover --recover-from "$folder/node7"
step copied 6
