#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 120
# The stock rows of format 3: routing, kits, moved orders, deliveries, preorders, lots, serial numbers
# and deficits. Nothing here may depend on the date, so the orders stay open.
#     folder_3_stock.sh BUILD --write    writes folder_3_stock/
format=3_stock
# shellcheck source=tests/golden/format.bash
. "$(dirname "$0")/format.bash"

fill() {
  souk location put leipzig --priority 2
  souk location put shop --type store --supplied-by leipzig
  souk sku put MILK --lot-tracking lots
  souk sku put PHONE --lot-tracking serials
  for sku in JUG MUG; do souk sku put $sku; done
  souk sku put SET --kit MILK:2,PHONE
  souk stock adjust MILK leipzig +5 --lot L1 --expires 2200-01-01
  souk stock adjust MILK shop +2 --lot L2 --expires 2201-01-01
  souk stock adjust PHONE leipzig +3 --serials A,B,C
  souk stock adjust JUG shop -2 --reason sale --occurred 2026-01-01
  souk delivery put PO-1 MUG leipzig 10 --expected 2200-03-01
  souk delivery receive PO-1 MUG leipzig 4
  order=$(souk hold create SET:2 --reference kits -o json | jq -r .hold_id)
  souk hold commit "$order"
  souk hold fulfil "$order" SET:1
  souk hold move "$order" MILK:2 --to shop
  souk hold commit "$(souk hold create MUG:6 --preorder --reference early -o json | jq -r .hold_id)"
  souk hold create JUG 2> /dev/null || true
}

order() { souk hold find --reference "$1" -o json | jq -r '.[keys_unsorted[0]][0].hold_id'; }

look() {
  for kind in locations kits deliveries lots; do
    souk export $kind "$folder/$kind.csv" > /dev/null
    sort "$folder/$kind.csv"
    rm "$folder/$kind".csv*
  done
  for reference in kits early; do
    souk hold get "$(order $reference)" -o json |
      jq -c '.lines[] | [.sku_id, .location_id, .quantity, .shipped, .backordered, .kit_sku_id, .promise_time]'
  done
  souk stock check SET -o json | jq -c '.lines[].available'
  # Only a receipt shows the deficit. The sale restores it for the next look.
  souk stock adjust JUG shop +5 > /dev/null
  souk stock get JUG shop
  souk stock adjust JUG shop -5 --occurred "$(date -u +%FT%TZ)" > /dev/null
}

if [ "${2:-}" = --write ]; then write_format; else check_format; fi
