#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 300
# all: only
# Neighbour lists on four nodes, so that some shards are remote, and after a split, a failover and a restore.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=tests/integration/python.bash
. "$(dirname "$0")/python.bash"
node_flags() { echo "--name n$1"; }
cluster_begin "$1"
node_up 1 --customer-shards 4
souk_at 1 cluster init > /dev/null 2>&1
echo '{apiVersion: souk.dev/v1, kind: Cluster, spec: {nodes: [{name: n1}, {name: n2}, {name: n3}, {name: n4}]}}' > "$folder/spec"
souk_at 1 apply -f "$folder/spec" > /dev/null
for node in 2 3 4; do node_up "$node" --join "$(peer_address 1)"; done
souk_at 1 apply -f "$folder/spec" --wait --timeout 120s > "$folder/out" 2>&1 || fail "apply: $(cat "$folder/out")"

step() { # NAME NODE...
  SOUK_STEP=$1 ADMIN="127.0.0.1:$(port "$2" admin)" python_with neighbour_lists.py "${@:2}"
}

step begin 1 2 3 4
sed -i 's/spec: {/&shards: {customer: 8}, /' "$folder/spec"
souk_at 1 apply -f "$folder/spec" --wait --timeout 120s > "$folder/out" 2>&1 || fail "the split: $(cat "$folder/out")"
step split 1 2 3 4
souk_at 1 backup create "$folder/backup" > /dev/null
node_kill 1
step failover 2 3 4
node_kill 2 3 4
node_up 5 --restore "$folder/backup"
step restored 5
