#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk souk_faults
# timeout: 120
# Data written by release 0.4 (53c4fc31): priced, recorded and kit orders, codes, lots, serial numbers, people and keys.
# The journal's backup precedes the orders. The programs run on a fixed date, so nothing expires.
#     folder_4_release.sh BUILD --write    writes folder_4_release/; BUILD is release 0.4, with souk_faults.so
format=4_release
# shellcheck source=tests/golden/format.bash
. "$(dirname "$0")/format.bash"
written=2026-01-01T12:00:00Z

faults_begin 1
clients_in=${node_in[1]}
set_clock() { faults_set 1 $(($(date -d $written +%s) + $1 - EPOCHSECONDS)) 0; } # SECONDS after $written

order_of() { souk hold list --owner "$1" -o json | jq '.holds[0]'; }
order_id() { order_of "$1" | jq -r .hold_id; }
level() { souk stock get "$1" main -o json | jq -c '[.on_hand, .committed]'; }
receive_tea() { souk stock adjust TEA main "$1" --request-id receipt-1 --request-time $written; }
stream_mugs() { printf 'sku,location,delta\nMUG,main,3\nMUG,main,4\n' | souk stock stream - --source wms 2> /dev/null; }

record() { # VERSION SHIPPED
  souk call RecordOrder "$(jq -n --arg version "$1" --arg shipped "$2" '{order: {
    source: "till", orderNumber: "7", $version, buyer: {customerId: "ben"}, updateTime: "2026-01-01T12:00:00Z",
    lines: [{reference: "a", skuId: "MUG", quantity: 4, $shipped, returned: 1, damaged: 1,
             total: {currency: "EUR", units: 36}, refund: {currency: "EUR", units: 9}},
            {reference: "b", skuId: "PAN", quantity: 3, total: {currency: "EUR", units: 90}}]}}')" | jq -r .outcome
}

fill_catalog() {
  souk location put main
  souk sku put TEA --name 'Green tea' --price '6.00 EUR' --cost '2.00 EUR'
  souk sku put MUG --name Mug --price '10.00 EUR' --cost '4.00 EUR'
  souk sku put PAN --name 'Frying pan' --price '30.00 EUR'
  souk sku put JAM --price '4.00 EUR' --lot-tracking lots --min-shelf-life 30
  souk sku put PHONE --lot-tracking serials
  souk sku put SET --kit TEA:2,MUG --price '20.00 EUR'
  souk price set MUG '11.00 USD'
  souk apply -f - << 'END'
apiVersion: souk.dev/v1
kind: Merchandising
spec:
  synonyms: [{words: [matcha, green tea]}]
  promotions: [{name: welcome, percent: 50, importedCodes: true}]
END
  printf '%s\n' code FREE TAKEN | souk import codes - --promotion welcome
  receive_tea +20
  souk stock adjust MUG main +10
  souk stock adjust PAN main +1
  souk delivery put PO-1 PAN main 5 --expected 2199-01-01
}

fill_people() {
  for customer in ada ben eve; do souk customer put $customer tier=gold; done
  souk customer link ada phone
  souk events record view TEA MUG --visitor phone
  souk key create --role warehouse --name wms --location main -o json | jq -er .secret > "$golden/key.txt"
  souk key create --role storefront --name retired -o json | jq -er .secret > "$golden/revoked_key.txt"
}

fill_journaled() {
  souk location put shop
  souk sku put LATE --price '1.00 EUR'
  souk stock set LATE shop 3
  stream_mugs
  souk stock adjust JAM main +5 --lot A --expires 2200-01-01
  souk stock adjust JAM main +5 --lot B --expires 2201-01-01
  souk stock block JAM B --reason glass
  souk stock adjust PHONE main +2 --serials P1,P2
  souk stock move PHONE 1 main shop --serials P2
  local token
  token=$(souk price quote TEA:3 JAM:2 --totals --code TAKEN --customer ada --for-hold -o json | jq -er .quote_token)
  souk hold commit "$(held TEA:3 JAM:2 --owner ada --quote "$token")" --customer ada --profile mia
  record 1 1
  souk backup journal "$folder/backups" --once
  record 2 2
  souk hold fulfil "$(order_id ada)" TEA:2 JAM:2
  souk hold return "$(order_id ada)" TEA:1
  token=$(souk price quote SET:2 --totals --for-hold -o json | jq -er .quote_token)
  souk hold commit "$(held SET:2 --owner gift --quote "$token")" --customer eve
  souk hold fulfil "$(order_id gift)" SET:1
  souk customer erase eve --yes
  souk key revoke "$(souk key list -o json | jq -er '.keys[] | select(.name == "retired").key_id')"
}

fill() {
  fill_catalog
  fill_people
  souk backup journal "$folder/backups" --once
  fill_journaled
  pack_journal
}

look() {
  souk stock list -o json |
    jq -c '[.levels[] | [.sku_id, .location_id, .on_hand, .committed, .damaged, .quality_control, .incoming]] | sort[]'
  souk stock lots JAM -o json | jq -c '.lots[] | [.lot, .on_hand, .expire_time, .block_reason]'
  { order_of ada && order_of gift && souk hold lookup till 7 -o json; } | jq -c '.state,
    (.lines[] | [.sku_id, .kit_sku_id, .granted, .shipped, .returned, .backordered, .sale.total, .sale.refund, .sale.unit_cost])'
  for code in FREE TAKEN; do
    souk price quote MUG --totals --code $code -o json | jq -c '[.codes[].status, .totals.total]'
  done
  souk price list MUG -o json | jq -c '[.list_prices[].price]'
  souk rec --query matcha --budget 2s -o json | jq -c '[.items[].sku_id]'
}

spend_is() { [ "$(souk customer insights "$1" -o json | jq -r '.customers[0].spend[0].total')" = "$2" ]; }

resume() {
  await "the spend of ada" 30 spend_is ada 10.00
  await "the spend of ben" 30 spend_is ben 117.00
  expect NOT_FOUND souk customer get eve
  expect UNAUTHENTICATED souk stock get TEA --api-key-file "$golden/revoked_key.txt"
  expect PERMISSION_DENIED souk stock adjust TEA shop +1 --api-key-file "$golden/key.txt"
  receive_tea +20
  expect REQUEST_ID_REUSED receive_tea +21
  stream_mugs
  expect IGNORED record 2 2
  expect UPDATED record 3 4
  for owner in ada gift; do souk hold fulfil "$(order_id $owner)"; done
  expect '[14,0]' level TEA
  expect '[12,0]' level MUG
  souk delivery receive PO-1 PAN main 5
  expect '[6,3]' level PAN
  souk stock adjust PHONE shop -1 --serials P2
  souk stock audit
} > /dev/null

if [ "${2:-}" = --write ]; then
  set_clock 0
  write_format
else
  set_clock 60
  check_format
  check_journal
fi
