#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 300
# all: only
# ci: always
# A shop, a till and a warehouse write the same orders. Node 3 imports the export.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=tests/integration/python.bash
. "$(dirname "$0")/python.bash"
cluster_begin "$1"
node_flags() {
  [ "$1" = 2 ] || echo --sku-shards 2 --customer-shards 1
  echo --name "n$1"
}
node_up 3
node_up 1
souk_at 1 cluster init > /dev/null
node_up 2 --join "$(peer_address 1)"
printf '%s\n' 'apiVersion: souk.dev/v1' 'kind: Cluster' 'spec:' '  replicationFactor: 1' '  shards: {sku: 2, customer: 1}' \
  '  nodes: [{name: n1}, {name: n2}]' > "$folder/manifest.yaml"
await "the manifest" 120 souk_at 1 apply -f "$folder/manifest.yaml" --wait
SOUK=$bin/souk FOLDER=$folder python_with order_writers.py 1 2 3
