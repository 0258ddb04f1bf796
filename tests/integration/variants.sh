#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 400
# all: only
# ci: always
# Evidence by product and the choice of a variant, on a lone node and on six nodes with one shard each.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=tests/integration/python.bash
. "$(dirname "$0")/python.bash"
cluster_begin "$1"
node_flags() {
  case $1 in
    1) echo --hash-seed 7 --sku-shards 4 --customer-shards 2 ;;
    7) echo --hash-seed 7 --sku-shards 1 --customer-shards 1 --shard-loops 2 ;;
  esac
  echo --name "n$1" --arrivals-explored-percent 0
}
node_up 7
node_up 1
souk_at 1 cluster init > /dev/null
for node in 2 3 4 5 6; do node_up $node --join "$(peer_address 1)"; done
printf '%s\n' 'apiVersion: souk.dev/v1' 'kind: Cluster' 'spec:' '  replicationFactor: 1' '  shards: {sku: 4, customer: 2}' \
  '  nodes: [{name: n1}, {name: n2}, {name: n3}, {name: n4}, {name: n5}, {name: n6}]' > "$folder/manifest.yaml"
await "the manifest" 120 souk_at 1 apply -f "$folder/manifest.yaml" --wait
SOUK_STEP=fill python_with variants.py 7 1 2 3 4 5 6

sed -i 's/sku: 4, customer: 2/sku: 5, customer: 3/' "$folder/manifest.yaml"
await "the splits" 120 souk_at 1 apply -f "$folder/manifest.yaml" --wait
for shard in 1 2; do await "shard $shard to split" 30 souk_at 7 shard split $shard; done
SOUK_STEP=splits python_with variants.py 7 1 2 3 4 5 6

for node in 7 1 2 3 4 5 6; do
  node_stop $node
  node_up $node
done
SOUK_STEP=restarts python_with variants.py 7 1 2 3 4 5 6
