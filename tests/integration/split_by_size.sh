#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk
# timeout: 300
# all: only
# One SKU shard splits as it grows, without and with a manifest, and is verified in parts under writes.
# shellcheck source=cluster.bash
. "$(dirname "$0")/cluster.bash"
cluster_begin "$1"
node_settings="--sku-shards 1 --sku-shard-max-bytes $((16 << 20))"
verify_flag=--no-scrub

add_skus() { # NODE FIRST LAST
  { echo sku_id,name && seq -f "S%g,thing $(printf '.%.0s' {1..200})" "$2" "$3"; } > "$folder/skus$2.csv"
  souk_at "$1" import catalog "$folder/skus$2.csv" > "$folder/import.log" 2>&1 || fail "the import"
}

is_unreached() { souk_at 1 call GetPlacement '{}' | jq -e '.reached | not'; }

has_sku_shards() { cluster_is "$1" "sum(s['table'] == 'sku' for s in c['shards']) $2"; } # NODE COMPARISON

"$bin/soukd" --dir "$folder/refused" --listen "$loopback" --port 0 --sku-shard-max-bytes 256 2>&1 |
  grep 'at least 16777216' > /dev/null || fail "a limit of 256 bytes was not refused"

node_up 4
add_skus 4 1 40000
await "a split" 60 has_sku_shards 4 '> 1'
souk_at 4 sku get S40000 > /dev/null || fail "the last row is missing"
node_stop 4
echo "ok - a standalone node splits its SKU shard"

node_flags() { echo --name "n$1"; }
settled=${settled/== 6/== 3}
cluster_form
sed 's/^spec:/&\n  shards: {sku: 1}/' "$(dirname "$0")/../../deploy/cluster-3.yaml" > "$folder/manifest.yaml"
souk_at 1 apply -f "$folder/manifest.yaml" --wait > "$folder/apply.log" 2>&1 || fail "the manifest"
add_skus 1 1 10000
for number in {1..100}; do souk_at 2 sku put "W$number" --name written; done > "$folder/writes.log" 2>&1 &
writer=$!
verified 3 1 1 1
wait $writer || fail "a write during the verification"
has_sku_shards 1 '== 1' > /dev/null || fail "a shard below the limit was split"
echo "ok - replicas agree on a shard of several parts while it is written"

# This wait cannot end while a node is down, and then sleeps through the split.
node_stop 3
await "node 3 to be missed" 60 is_unreached
"$bin/souk" --address "$(address 1)" apply -f "$folder/manifest.yaml" --wait > "$folder/waiter.log" 2>&1 &
waiter=$!
await "the wait to begin" 30 grep -q 'steps left' "$folder/waiter.log"
kill -STOP $waiter
node_up 3
add_skus 1 10001 40000
await "a split" 60 has_sku_shards 1 '> 1'
kill -CONT $waiter
wait $waiter || fail "a split ended the wait for a manifest: $(tail -1 "$folder/waiter.log")"
souk_at 1 apply -f "$folder/manifest.yaml" --wait > "$folder/apply.log" 2>&1 || fail "the manifest after a split"
souk_at 2 sku get S40000 > /dev/null || fail "the last row is missing"
echo "ok - a cluster splits too, and still accepts its manifest"

node_up 5 --sku-shards 12
node_stop 5
node_up 5
has_sku_shards 5 '== 12' > /dev/null || fail "an existing store lost its shards"
if grep 'keeps the shards' "$folder/node5.log"; then fail "the packaged setting causes a warning"; fi
echo "ok - an existing store keeps its shards under the setting of new ones"
