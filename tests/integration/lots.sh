#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 180
# all: only
# Lots and serial numbers on three nodes, and in their copies.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=tests/integration/python.bash
. "$(dirname "$0")/python.bash"
cluster_begin "$1"
cluster_form
python_with lots.py 1 2 3

lots_at() {
  { souk_at "$1" stock lots -o json && souk_at "$1" stock lots --serials -o json; } | jq -c '.lots[]' | sort
  souk_at "$1" delivery list -o json | jq -c '.deliveries[]' | sort
  souk_at "$1" sku list -o json | jq -c '.skus[] | [.sku_id, .lot_tracking]' | sort
}
same_at() { lots_at "$1" | diff -u "$folder/lots.txt" -; }

for step in "sku put SOUP --lot-tracking lots" "stock adjust SOUP a +5 --lot S1" "stock move SOUP 5 a b/incoming" \
  "stock adjust SOUP a +3 --lot S2" "stock move SOUP 3 a b/incoming" \
  "delivery put T8 SOUP b 3 --expected 2200-03-01 --already-incoming --lot S2" \
  "delivery put T9 SOUP b 5 --expected 2200-02-01 --already-incoming" "delivery put PO9 SOUP b 5 --expected 2200-01-01" \
  "stock move SOUP 1 b/incoming a --lot S2" "stock move PHONE 2 a b/incoming" \
  "delivery put T8 PHONE b 1 --expected 2200-03-01 --already-incoming --serials D" \
  "delivery put T9 PHONE b 1 --expected 2200-02-01 --already-incoming" \
  "stock block SOUP S2" "stock block SOUP absent --reason glass"; do
  # shellcheck disable=SC2086
  souk_at 1 $step > /dev/null || fail "souk $step"
done
lots_at 1 > "$folder/lots.txt"
grep -q '"serial":"B"' "$folder/lots.txt" || fail "no serial number is listed"
grep -q '"T8".*"open":2,.*"transfer_lot":"S2"' "$folder/lots.txt" || fail "a transfer has lost its lot"
# shellcheck disable=SC2046
verified 1 $(shard_ids 1)
souk_at 1 stock audit > /dev/null || fail "stock audit"
souk_at 1 backup create "$folder/backup" > /dev/null 2>&1 || fail "backup create"
await "node 3 to lead" 30 leads 3 2 3 4
node_kill 3
await "the lots without their leader" 30 same_at 1
echo "ok - lots survive their leader"

node_up 4
for kind in locations catalog stock lots deliveries; do
  { souk_at 1 export $kind "$folder/$kind.csv" && souk_at 4 import $kind "$folder/$kind.csv"; } \
    > "$folder/copy.out" 2>&1 || fail "copying $kind: $(cat "$folder/copy.out")"
done
same_at 4 || fail "the copy has other lots"
souk_at 4 delivery receive T9 > /dev/null
[ "$(souk_at 4 stock lots SOUP --lot S1 -o json | jq -c '[.lots[].on_hand]')" = '[5]' ] ||
  fail "the copy's transfer does not bring its lot"
echo "ok - an export and an import keep the lots"

node_kill 1 2 4
node_up 5 --restore "$folder/backup" --rewind-time "$(date -u +%FT%TZ)"
same_at 5 || fail "the restored store has other lots"
{ souk_at 5 stock adjust PHONE a +1 --serials A 2>&1 || true; } | grep -q ALREADY_EXISTS ||
  fail "the restored store has forgotten a shipped serial number"
echo "ok - a restore with --rewind-time keeps the lots"
