#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 300
# all: only
# No shard splits by itself. Status advises a split, diff states its pause, and the halves get a loop each.
# shellcheck source=cluster.bash
. "$(dirname "$0")/cluster.bash"
cluster_begin "$1"
node_settings="--sku-shards 1 --shard-loops 2"
node_flags() { echo --name "n$1"; }
settled=${settled/== 6/== 3}
manifest=$folder/manifest.yaml

write_manifest() { # SKU_SHARDS
  printf '%s\n' 'apiVersion: souk.dev/v1' 'kind: Cluster' 'spec:' '  replicationFactor: 1' \
    "  shards: {sku: $1}" '  nodes: [{name: n1}, {name: n2}, {name: n3}]' > "$manifest"
}

cluster_form
{ echo sku_id,name && seq -f "S%g,thing $(printf '.%.0s' {1..4000})" 16000; } > "$folder/skus.csv"
souk_at 1 import catalog "$folder/skus.csv" > "$folder/import.log" 2>&1 || fail "the import"
write_manifest 2
souk_at 2 diff -f "$manifest" > "$folder/diff.log" 2>&1 && fail "no difference"
grep -q 'splitting shard 1 pauses its requests for about [0-9]' "$folder/diff.log" || fail "no pause was stated"
echo "ok - diff states the pause before the first manifest"

write_manifest 1
souk_at 1 apply -f "$manifest" --wait > "$folder/apply.log" 2>&1 || fail "the manifest"
cluster_is 1 "sum(s['table'] == 'sku' for s in c['shards']) == 1" > /dev/null || fail "a shard of 64 MB was split"
grep -q 'raise shards.sku or shards.customer to 3' "$folder/apply.log" || fail "apply gave no advice"
advises_empty_nodes() { # LEAST MOST
  local empty
  empty=$(souk_at 1 status -o json | jq '[.placement.nodes[] | select(.sku_replicas + .customer_replicas == 0)] | length')
  ((empty >= $1 && empty <= $2)) && [ "$(souk_at 1 status 2>&1 | grep -c 'TOO_FEW_SHARDS.* to 3')" = "$empty" ]
}
await "the advice to split" 30 advises_empty_nodes 1 2
echo "ok - a large shard stays whole, and status names the nodes that hold nothing"

for count in 2 3; do
  write_manifest $count
  souk_at 1 apply -f "$manifest" --wait > "$folder/apply.log" 2>&1 || fail "the split"
  await "the advice with $count shards" 30 advises_empty_nodes 0 $((3 - count))
done
echo "ok - following the advice gives every node data"
halves_are_apart() { [ "$(cat "$folder"/node?.log | grep -cE 'lower_loop=(0 upper_loop=1|1 upper_loop=0)')" = 6 ]; }
await "halves on different loops" 30 halves_are_apart
echo "ok - the halves run on different loops"
