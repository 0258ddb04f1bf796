#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk
# timeout: 120
# parallel: yes
# Unusual orders that a node accepts can be journalled, restored, exported and imported again.
# shellcheck source=cluster.bash
. "$(dirname "$0")/cluster.bash"
cluster_begin "$1"
souk() { souk_at "$@" -o json > "$folder/said" 2> "$folder/errors" || fail "souk ${*:2}: $(tail -c 900 "$folder/errors")"; }
now=$(date -u +%FT%TZ)

stock_up() { # NODE
  souk "$1" location put a
  souk "$1" location put b
  for sku in TEA POT; do
    souk "$1" sku put $sku
    souk "$1" stock set $sku a 5000
    souk "$1" stock set $sku b 9
  done
  souk "$1" call UpsertSku '{"sku": {"skuId": "GIFT", "kit": {"parts": [{"skuId": "TEA", "quantity": 1}, {"skuId": "POT", "quantity": 1}]}}}'
}

record() { # NUMBER LINES, as a jq expression
  souk 1 call RecordOrder "$(jq -nc "def eur: {currency: \"EUR\", units: .}; {order: {source: \"shop\", orderNumber: \"$1\",
    version: 1, updateTime: \"$now\", buyer: {customerId: \"ann\"}, lines: [$2]}}")"
}

summary() { # NODE NUMBER
  souk "$1" call GetOrder "{\"source\": \"shop\", \"orderNumber\": \"$2\"}"
  jq -c 'def sum(f): [f // 0 | tonumber] | add; .order |
    {lines: (.lines | length), returned: sum(.lines[].returned), damaged: sum(.lines[].sale.damaged),
     total: sum(.totals.total.units), refund: sum(.totals.refund.units)}' "$folder/said"
}

expect_orders() { # NODE
  local number expected
  while read -r number expected; do
    [ "$(summary "$1" "$number")" = "$expected" ] || fail "order $number on node $1 is $(summary "$1" "$number")"
  done << 'END'
damaged {"lines":3,"returned":1,"damaged":1,"total":30,"refund":15}
lost {"lines":3,"returned":1,"damaged":0,"total":30,"refund":15}
moved {"lines":2,"returned":0,"damaged":0,"total":10,"refund":3}
long {"lines":2001,"returned":0,"damaged":0,"total":0,"refund":0}
END
}

# A round leaves out the orders whose buyer's shard has not replied yet.
journal_all() {
  local start_ms
  start_ms=$(date +%s%3N)
  for _ in {1..100}; do
    souk 1 backup journal "$folder/vault" --once
    [ "$(date -d "$(jq -r .complete_time "$folder/said")" +%s%3N)" -lt "$start_ms" ] || return 0
    sleep 0.2
  done
  fail "the journal did not catch up"
}

node_up 1
stock_up 1
souk 1 backup journal "$folder/vault" --once
# The kit counts as returned only when all its parts are.
for condition in damaged lost; do
  record $condition "{skuId: \"GIFT\", returned: 1, $condition: 1, exchanged: 1, total: (30 | eur)},
    {skuId: \"TEA\", kitSkuId: \"GIFT\", returned: 1, $condition: 1}, {skuId: \"POT\", kitSkuId: \"GIFT\"}
    | . + {quantity: 1, shipped: 1}"
done
# The refund stays on a line that has no units left.
record moved '{skuId: "TEA", locationId: "a", quantity: 1, total: (10 | eur), refund: (3 | eur)}'
souk 1 call MoveHold "$(jq -c '{holdId: (.order | .holdId // .hold_id), toLocationId: "b", lines: [{skuId: "TEA", quantity: 1}]}' "$folder/said")"
# With its parts, this order has more lines than a shop may state.
record long '{skuId: ("GIFT", (range(1998) | "TEA")), quantity: 1}'
journal_all
expect_orders 1
echo "ok - the journal reads the orders"

souk 1 backup fetch "$folder/vault" "$folder/backup"
node_up 2 --restore "$folder/backup"
souk 2 backup replay "$folder/vault"
expect_orders 2
souk 2 stock audit
echo "ok - a replay restores them"

souk 1 export orders "$folder/orders.csv"
node_up 3
stock_up 3
souk 3 import orders "$folder/orders.csv" --stock-included
expect_orders 3
echo "ok - their export imports again"

souk 1 stock set TEA a 2000000000000
souk 1 hold create TEA:1000000000001
souk 1 call CommitHold "$(jq -c '{holdId: .hold_id, buyer: {customerId: "ann"}}' "$folder/said")"
journal_all
echo "ok - an order beyond the limits of RecordOrder does not stop the journal"
