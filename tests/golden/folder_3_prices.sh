#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk souk_faults
# timeout: 120
# More of format 3: list prices and their history, totals, codes, limits in units, quoted edits and exchanges;
# also an early receipt, a kit edit, API keys and the record of a backup. Nothing here may depend on the
# date, so the orders that are read stay open, and only the present price of a history is compared.
#     folder_3_prices.sh BUILD --write    writes folder_3_prices/
format=3_prices
# shellcheck source=tests/golden/format.bash
. "$(dirname "$0")/format.bash"

token() { souk price quote --totals --for-hold -o json "$@" | jq -r .quote_token; }
code() { sed -n "$1p" "$golden/codes.txt"; }
order() { souk hold find --reference "$1" -o json | jq -r '.[keys_unsorted[0]][0].hold_id'; }
backup_time() { souk status -o json | jq -er .last_backup_time; }

sell() { # CUSTOMER CODE
  order=$(held MUG:3 --reference "$1" --quote "$(token MUG:3 --customer "$1" --code "$(code "$2")")")
  souk hold commit "$order" --customer "$1"
  souk hold fulfil "$order"
}

fill_40_days_ago() {
  cat > "$folder/shop.yaml" << 'END'
apiVersion: souk.dev/v1
kind: Merchandising
spec:
  priceLists: [{name: us, currency: USD, markets: [us]}]
  promotions:
    - {name: tea, percent: 20, items: 'sku_id = TEA'}
    - {name: flash, percent: 25, items: 'sku_id = MUG', limitUnits: 8, limitUnitsPerCustomer: 4}
    - {name: vip, percent: 10, codePrefix: VIP, stacking: STACKING_STACK}
END
  souk location put leipzig
  for sku in JUG MUG TEA; do
    souk sku put $sku --price '9.99 EUR'
    souk stock set $sku leipzig 20
  done
  souk apply -f "$folder/shop.yaml"
  souk price codes vip --count 3 -o json | jq -r '.codes[].code' > "$golden/codes.txt"
  sell ada 1
}

fill_prices() {
  souk sku put JUG --price '8.99 EUR'
  for price in '12 USD' '11 USD'; do souk price set JUG "$price" --list us; done
  souk price set JUG '7 EUR' --min-quantity 10 --cost '5 EUR'
  souk price set JUG '8 EUR' --competitor rival --end 2200-01-01
  sell ben 2
  souk hold return "$order" MUG:1 --exchange MUG:1 --quote "$(token MUG --customer ben --order "$order")"
  souk hold edit "$order" add JUG:2 --quote "$(token JUG:2 --customer ben --order "$order")"
}

fill_stock() {
  souk location put shop
  for sku in MILK CHEESE; do souk sku put $sku --lot-tracking lots; done
  souk sku put SET --kit MILK:2,CHEESE
  souk stock adjust MILK leipzig +5 --lot L1 --expires 2200-01-01
  souk delivery put PO-1 CHEESE leipzig 10 --expected 2199-03-01
  order=$(held TEA --preorder --reference kit)
  souk hold commit "$order"
  souk hold edit "$order" add SET:1
  souk stock move MILK 2 shop/incoming shop --occurred "$(date -u +%FT%TZ)"
}

fill() {
  node_stop 1
  rm -r "$folder/node1"
  faults_begin 1
  faults_set 1 $((-40 * 86400)) 0
  node_up 1
  LD_PRELOAD=$bin/souk_faults.so SOUK_FAULTS=$folder/faults1 fill_40_days_ago
  node_stop 1
  faults_set 1 0 0
  node_up 1 --clock-step-wait-s 0
  fill_prices
  fill_stock
  souk key create --role warehouse --name wms --location leipzig -o json | jq -r .secret > "$golden/key.txt"
  souk key create --role publishable --name page --origin https://shop.example --attribute colour
  souk backup run "$folder/backups"
  backup_time > "$golden/backup_time.txt"
}

look() {
  souk price list JUG
  souk price history TEA -o json | jq -c '.periods[-1] | [.price, .promotion]'
  for market in de us; do souk price quote JUG:10 --market $market -o json | jq -c '.prices[].list_price'; done
  for customer in ada ben cleo; do
    souk price quote MUG:3 --totals --customer $customer -o json | jq -c '.totals.total'
  done
  souk price redemptions --promotion flash -o json | jq -c '[.total_uses, .total_units]'
  for line in 1 2 3; do
    souk price quote JUG --totals --code "$(code $line)" -o json | jq -c '.codes[].status'
  done
  souk hold get "$(order ben)" -o json | jq -c '[.state, .totals.total, .totals.refund]'
  souk hold get "$(order kit)" -o json | jq -c '.lines[] | [.sku_id, .quantity, .backordered, .kit_sku_id]'
  souk stock get MILK shop
  souk key list -o json | jq -c '[.keys[] | [.name, .role, .location_ids, .origins]] | sort[]'
  souk stock get MUG leipzig --api-key-file "$golden/key.txt"
  souk stock audit > /dev/null || return
  [ "${name:-}" = backup ] || [ "$(backup_time)" = "$(< "$golden/backup_time.txt")" ]
}

if [ "${2:-}" = --write ]; then write_format; else check_format; fi
