#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 600
# all: only
# Resident memory against what the budget accounts for, with 400,000 SKUs that were bought once: on the
# node that has the shards, and on a standby that only follows their item counts.
# shellcheck source=cluster.bash
. "$(dirname "$0")/cluster.bash"
cluster_begin "$1"
[ -z "${SOUK_SANITIZED:-}" ] || skip "a sanitizer adds to the resident memory that this test measures"
skus=400000

gauges() { # NODE PATTERN: their sum
  curl -sS "http://$loopback:$(port "$1" admin)/metrics" |
    awk -v pattern="^souk_memory_($2)_bytes\$" '$1 ~ pattern { sum += $2 } END { printf "%d", sum }'
}
accounted() { gauges "$1" 'fixed|evidence|request_ids|ended_holds'; }
resident() { awk '/^RssAnon/ { printf "%d", $2 * 1024 }' "/proc/${node_pid[$1]}/status"; }
counts_all() { [ "$(gauges "$1" item_counts)" -gt $((skus * 2 * 28)) ]; }
fits() { # NODE: the allocator may add a quarter, and buffers have a share of their own
  [ "$(resident "$1")" -lt $(($(accounted "$1") * 5 / 4 + (64 << 20))) ]
}

node_up 1 --admin-listen "$loopback" --shard-loops 4 --name holder
souk_at 1 cluster init > /dev/null
echo '{apiVersion: souk.dev/v1, kind: Cluster, spec: {replicationFactor: 1, nodes: [{name: holder}]}}' \
  > "$folder/cluster.yaml"
souk_at 1 apply -f "$folder/cluster.yaml" --wait > /dev/null
node_up 2 --admin-listen "$loopback" --shard-loops 4 --name standby --join "$(peer_address 1)" \
  --memory-budget-bytes $((256 << 20))

seq $skus | awk 'BEGIN { print "sku_id,name" } { print "sku-" $1 ",Item" }' > "$folder/catalog.csv"
seq $skus | awk 'BEGIN { print "kind,sku_id,customer_id" } { print "purchase,sku-" $1 ",buyer-" int($1 / 5) }' \
  > "$folder/events.csv"
for kind in catalog events; do
  souk_at 1 import $kind "$folder/$kind.csv" > /dev/null 2> "$folder/import.err" ||
    fail "the import of $kind: $(tail -3 "$folder/import.err")"
done

check() { # NODE WHAT
  await "node $1 to count every SKU" 60 counts_all "$1"
  local each=$(($(gauges "$1" item_counts) / skus))
  echo "# $2: $(($(resident "$1") >> 20)) MiB resident, $(($(accounted "$1") >> 20)) accounted, counts $each bytes per SKU"
  [ $each -le 150 ] || fail "$2: item counts take $each bytes per SKU"
  await "the memory of $2 to be accounted for" 30 fits "$1"
  echo "ok - the memory of $2 is accounted for"
}
check 2 "a standby"
node_stop 1
node_start 1 --admin-listen "$loopback" --shard-loops 4 --name holder
await "node 1 to load $skus SKUs" 180 node_answers 1
check 1 "a node that has loaded its shards"
check 2 "a standby that has received all counts again"

# The word index is smaller than the margin of `fits`, so only its growth is compared.
import_names() { # WORDS: so many for each SKU, which no other has
  seq 50000 | awk -v words="$1" 'BEGIN { print "sku_id,name" }
    { printf "sku-%d,Item", $1; for (i = 0; i < words; i++) printf " %c%cq%d", 97 + i, 97 + $1 % 26, $1; print "" }' \
    > "$folder/names.csv"
  souk_at 3 import catalog "$folder/names.csv" > /dev/null 2> "$folder/import.err" ||
    fail "the import of names: $(tail -3 "$folder/import.err")"
  node_stop 3 # a restart frees the import's buffers
  node_up 3 --admin-listen "$loopback"
  await "node 3 to measure its shards" 30 accounts_for_skus
}
accounts_for_skus() { [ "$(gauges 3 fixed)" -gt $((50000 * 100)) ]; }
node_stop 1
node_stop 2
node_up 3 --admin-listen "$loopback"
import_names 0
resident_before=$(resident 3) accounted_before=$(accounted 3)
import_names 10
grown=$(($(resident 3) - resident_before)) charged=$(($(accounted 3) - accounted_before))
echo "# 500,000 words: $((grown >> 20)) MiB more resident, $((charged >> 20)) more accounted"
[ $grown -lt $((charged * 5 / 4 + (16 << 20))) ] || fail "the word index is not accounted for"
echo "ok - the word index is accounted for"
