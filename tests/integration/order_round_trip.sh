#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk
# timeout: 120
# Unusual orders that a node accepts can be journalled, restored, exported and imported again.
#     order_round_trip.sh BUILD [RELEASE]    RELEASE writes the journal and the export
# shellcheck source=cluster.bash
. "$(dirname "$0")/cluster.bash"
release=${2:-}
writer=$1/bin
[ -z "$release" ] || writer=$("$(dirname "$0")/../lib/released.sh" "$1" "$release") || { status=$?; echo "$writer"; exit $status; }
cluster_begin "$1"
souk() { souk_at "$@" -o json > "$folder/said" 2> "$folder/errors" || fail "souk ${*:2}: $(tail -c 900 "$folder/errors")"; }
now=$(date -u +%FT%TZ)
buyer='{customerId: "ann"}'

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
    version: 1, updateTime: \"$now\", buyer: $buyer, lines: [$2]}}")"
}

change() { # RPC [FIELDS], of the order that was just recorded
  souk 1 call "$1" "$(jq -c "{holdId: (.order | .holdId // .hold_id), ${2:-}}" "$folder/said")"
}

# Prints the state, the lines, the returned and damaged units, the total, the refund, and each kit's total and shipped units.
summary() { # NODE NUMBER
  souk_at "$1" hold lookup shop "$2" -o json | jq -c 'def sum(f): [f // 0 | tonumber] | add + 0;
    [.state, (.lines | length), sum(.lines[].returned), sum(.lines[].sale.damaged), sum(.totals.total), sum(.totals.refund),
     (.lines[] | select(.sku_id == "GIFT") | [sum(.sale.total), sum(.shipped)])]'
}

expect_orders() { # NODE [NUMBERS], which RELEASE lacks or reports differently
  local number expected found wrong=
  while read -r number expected; do
    [[ -z $release || " ${2:-} " != *" $number "* ]] || continue
    found=$(summary "$1" "$number") || true
    [ "$found" = "$expected" ] || wrong+=" $number is $found;"
  done << 'END'
damaged ["fulfilled",3,1,1,30,15,[30,1]]
lost ["fulfilled",3,1,0,30,15,[30,1]]
moved ["committed",2,0,0,10,3]
long ["committed",2001,0,0,0,0,[0,0]]
partial ["cancelled",1,0,0,10,5]
sparse ["cancelled",2,0,0,30,30,[30,0]]
twins ["committed",6,0,0,80,0,[30,1],[50,0]]
unlike ["committed",4,0,0,80,0,[30,1],[50,0]]
empty ["cancelled",1,0,0,0,0]
END
  [ -z "$wrong" ] || fail "on node $1,$wrong"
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

# RecordOrder would refuse these orders as they are stored.
record_restated() {
  # The kit counts as returned only when all its parts are.
  for condition in damaged lost; do
    record $condition "{skuId: \"GIFT\", returned: 1, $condition: 1, exchanged: 1, total: (30 | eur)},
      {skuId: \"TEA\", kitSkuId: \"GIFT\", returned: 1, $condition: 1}, {skuId: \"POT\", kitSkuId: \"GIFT\"}
      | . + {quantity: 1, shipped: 1}"
  done
  # The refund stays on a line that has no units left.
  record moved '{skuId: "TEA", locationId: "a", quantity: 1, total: (10 | eur), refund: (3 | eur)}'
  change MoveHold 'toLocationId: "b", lines: [{skuId: "TEA", quantity: 1}]'
}

bin=$writer
node_up 1
stock_up 1
souk 1 backup journal "$folder/vault" --once
# With its parts, this order has more lines than a shop may state.
record long '{skuId: ("GIFT", (range(1998) | "TEA")), quantity: 1}'
# The counts of these two do not show how they ended.
record partial '{skuId: "TEA", quantity: 2, shipped: 1, total: (10 | eur)}'
change CancelHold
record sparse '{skuId: "GIFT", quantity: 3, total: (30 | eur)}, {skuId: "TEA", kitSkuId: "GIFT", quantity: 1}'
change CancelHold
# Both kits get the same line_id.
first='{skuId: "GIFT", reference: "r", quantity: 1, shipped: 1, total: (30 | eur)}'
second='{skuId: "GIFT", reference: "r", quantity: 2, total: (50 | eur)}'
record twins "$first, $second"
[ -n "$release" ] || record unlike "$first, {skuId: \"TEA\", kitSkuId: \"GIFT\", quantity: 1, shipped: 1},
  $second, {skuId: \"POT\", kitSkuId: \"GIFT\", quantity: 2}"
record empty '{skuId: "TEA"}'
# Release 0.4 reads an order's statement only to add its buyer, and fails there on the following orders.
[ -z "$release" ] || buyer=null
record_restated
souk 1 export orders "$folder/orders.csv"
# A hold may exceed the limits of RecordOrder.
souk 1 stock set POT b 2000000000000
souk 1 hold create POT:1000000000001
large=$(jq -r .hold_id "$folder/said")
souk 1 call CommitHold "$(jq -c "{holdId: .hold_id, buyer: $buyer}" "$folder/said")"
node_stop 1
node_up 1
journal_all
expect_orders 1 "unlike damaged"
echo "ok - the journal reads the orders"

bin=$1/bin
souk 1 backup fetch "$folder/vault" "$folder/backup"
node_up 2 --restore "$folder/backup"
souk 2 backup replay "$folder/vault"
expect_orders 2 "unlike partial"
souk 2 hold get "$large"
[ "$(jq -c '[.state, .lines[].granted]' "$folder/said")" = '["committed",1000000000001]' ] || fail "the large order is $(cat "$folder/said")"
souk 2 stock audit
echo "ok - a replay restores them"

node_up 3
stock_up 3
souk 3 import orders "$folder/orders.csv" --stock-included
expect_orders 3 "unlike empty"
echo "ok - their export imports again"

if souk_at 3 call RecordOrder '{"order": {"source": "shop", "orderNumber": "bad", "version": 1, "lines": [
  {"skuId": "GIFT", "quantity": 1, "damaged": 1}, {"skuId": "TEA", "kitSkuId": "GIFT", "quantity": 1}]}}' 2> "$folder/errors" ||
  ! grep -q "less than lost plus damaged" "$folder/errors"; then
  fail "a kit is damaged without a return: $(< "$folder/errors")"
fi
echo "ok - only an export is corrected"

if [ -n "$release" ]; then
  grep -E '^hold_id|,partial,' "$folder/orders.csv" > "$folder/partial.csv"
  souk 1 import orders "$folder/partial.csv" --stock-included --overwrite
  echo "ok - a node of release $release still accepts the import of an ended order"
fi
