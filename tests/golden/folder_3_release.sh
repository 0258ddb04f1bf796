#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk souk_faults
# timeout: 120
# Data written by release 0.3 (9ff58009): an early receipt, a kit edit, transfers of lots and serial numbers,
# and API, idempotency and token keys. The backup and the killed node also have undecided staged holds.
# The programs run on a fixed date, so no hold, key or quote ever expires.
#     folder_3_release.sh BUILD --write    writes folder_3_release/; BUILD is release 0.3
format=3_release
# shellcheck source=tests/golden/format.bash
. "$(dirname "$0")/format.bash"
written=2026-01-01T12:00:00Z
cart=(sku-{1..8})

faults_begin 1
clients_in=${node_in[1]}
set_clock() { faults_set 1 $(($(date -d $written +%s) + $1 - EPOCHSECONDS)) 0; } # SECONDS after $written

order() { souk hold list --owner ada -o json | jq -r '.holds[0].hold_id'; }
receive_tea() { souk stock adjust TEA leipzig "$1" --request-id receipt-1 --request-time $written; }
level() { souk stock get "$1" "$2" -o json | jq -c '[.on_hand, .incoming, .committed]'; }
shop_lots() { # SKU [true, for serial numbers]
  souk call ListLots --defaults "{\"skuId\": \"$1\", \"locationId\": \"shop\", \"serials\": ${2:-false}}" |
    jq -c '[.lots[] | [.lot + .serial, (.onHand, .incoming | tonumber)]] | sort'
}

# Each cart holds one unit of each of its SKUs, so this prints one number unless a cart is held in part.
carts() { souk stock list -o json | jq -c '[.levels[] | select(.sku_id | startswith("sku-")).held] | unique'; }

fill_keys() {
  receive_tea +20
  souk key create --role warehouse --name wms --location leipzig -o json | jq -er .secret > "$golden/key.txt"
  souk key create --role storefront --name retired -o json | jq -er .secret > "$golden/revoked_key.txt"
  souk key revoke "$(souk key list -o json | jq -er '.keys[] | select(.name == "retired").key_id')"
  souk call ListSkus '{"pageSize": 1}' | jq -er .nextPageToken > "$golden/page_token.txt"
  souk cluster rotate-secret
  souk price quote TEA --for-hold -o json | jq -er .quote_token > "$golden/quote_token.txt"
}

fill_transfers() {
  souk stock adjust MILK leipzig +5 --lot L1 --expires 2200-01-01
  souk stock adjust MILK leipzig +5 --lot L2 --expires 2201-01-01
  for lot in L1 L2; do
    souk stock move MILK 2 leipzig shop/incoming --lot $lot
    souk delivery put T-$lot MILK shop 2 --expected 2199-01-01 --already-incoming --lot $lot
  done
  souk stock adjust PHONE leipzig +2 --serials A,B
  for serial in A B; do
    souk stock move PHONE 1 leipzig shop/incoming --serials $serial
    souk delivery put T-$serial PHONE shop 1 --expected 2199-01-01 --already-incoming --serials $serial
  done
  # An early receipt: its dispatch is reported only by `resume`.
  souk stock adjust BUTTER leipzig +5 --lot B1 --expires 2200-01-01
  souk stock move BUTTER 2 shop/incoming shop --occurred $written
}

fill_kit_edit() {
  souk sku put SET --kit MILK:2,CHEESE
  souk delivery put PO-1 CHEESE leipzig 10 --expected 2199-03-01
  souk hold commit "$(held TEA --preorder --owner ada)"
  souk hold edit "$(order)" add SET:2
}

fill() {
  for location in leipzig shop; do souk location put $location; done
  souk sku put TEA --price '6.00 EUR'
  for sku in BUTTER CHEESE MILK; do souk sku put $sku --lot-tracking lots; done
  souk sku put PHONE --lot-tracking serials
  fill_keys
  fill_transfers
  fill_kit_edit
  for sku in "${cart[@]}"; do
    souk sku put "$sku"
    souk stock set "$sku" leipzig 100000
  done
  { echo lines && while sleep 0.001; do for _ in {1..5}; do echo "${cart[*]}"; done; done; } |
    souk hold stream - --outage 1s 2> /dev/null &
  while [ "$(carts)" = '[0]' ]; do :; done
  node_port[1]=0 # so that the load cannot reach the node after its restart
}

look() {
  first_watched_order > /dev/null || return
  for sku in BUTTER MILK; do shop_lots $sku; done
  shop_lots PHONE true
  souk delivery list -o json | jq -c '[.deliveries[] | [.reference, .sku_id, .quantity, .transfer_lot]] | sort[]'
  souk hold get "$(order)" -o json | jq -c '.lines[] | [.sku_id, .quantity, .backordered, .kit_sku_id, .promise_time]'
  souk key list -o json | jq -c '[.keys[] | [.name, .role, .location_ids]] | sort[]'
  souk stock audit > /dev/null
}

resume_keys() { # NAME
  receive_tea +20
  expect '[20,0,1]' level TEA leipzig
  expect REQUEST_ID_REUSED receive_tea +21
  souk stock adjust TEA leipzig +1 --api-key-file "$golden/key.txt"
  expect PERMISSION_DENIED souk stock adjust TEA shop +1 --api-key-file "$golden/key.txt"
  expect UNAUTHENTICATED souk stock get TEA --api-key-file "$golden/revoked_key.txt"
  local page
  page="{\"pageToken\": \"$(< "$golden/page_token.txt")\"}"
  if [ "$1" = backup ]; then # a restore replaces the token keys
    expect BAD_TOKEN souk call ListSkus "$page"
  else
    expect skuId souk call ListSkus "$page"
    souk hold create TEA --quote "$(< "$golden/quote_token.txt")"
  fi
}

resume() { # NAME
  expect "$(< "$golden/carts_${1/stopped/killed}.txt")" carts
  resume_keys "$1"
  # The later transfers arrive first, and each brings its own units.
  souk delivery receive T-L2 MILK shop 2
  expect '[["L1",0,2],["L2",2,0]]' shop_lots MILK
  souk delivery receive T-B PHONE shop 1
  expect '[["A",0,1],["B",1,0]]' shop_lots PHONE true
  souk stock move BUTTER 2 leipzig shop/incoming --lot B1 --occurred $written
  expect '[["B1",2,0]]' shop_lots BUTTER
  souk delivery receive PO-1 CHEESE leipzig 10 --lot C1 --expires 2200-01-01
  souk hold fulfil "$(order)" SET:1
  expect '[9,0,1]' level CHEESE leipzig
  souk stock audit
} > /dev/null

# The load ran on between the backup and the kill, so each has its own number of carts.
write_carts() { # NAME [FLAG...]
  node_up 1 "${@:2}"
  first_watched_order > /dev/null
  carts > "$golden/carts_$1.txt"
  node_stop 1
  rm -r "$folder/node1"
}

if [ "${2:-}" = --write ]; then
  set_clock 0
  write_format
  write_carts killed
  write_carts backup --restore "$golden/backup.souk"
else
  set_clock 60
  check_format
fi
