#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 120
# What format 3 adds has to open in every later release, as in folder_2.sh: secrets, named and
# deleted stream sources, and the marks of a restore.
#     folder_3.sh BUILD --write    writes folder_3/
format=3
# shellcheck source=tests/golden/format.bash
. "$(dirname "$0")/format.bash"

stream() { # SOURCE ROWS
  { echo sku_id,location_id,delta && seq -f 'MUG,leipzig,%g' "$2"; } > "$folder/$1.csv"
  souk stock stream "$folder/$1.csv" --source "$1" -o json
}

fill() {
  souk location put leipzig
  for sku in JUG MUG; do souk sku put $sku --name $sku --price '9.00 EUR'; done
  souk customer put ada@example.org club=gold
  souk events record purchase MUG --customer ada@example.org
  stream wms 2
  stream retired 1
  souk backup create "$folder/first"
  node_stop 1
  rm -r "$folder/node1"
  node_up 1 --restore "$folder/first"
  stream wms 4
  souk source delete retired
  souk call ListSkus '{"pageSize": 1}' | jq -r .nextPageToken > "$golden/page_token.txt"
  souk cluster rotate-secret
  souk hold commit "$(held MUG:2 --owner ada --quote "$(souk price quote MUG:2 --for-hold -o json | jq -r .quote_token)")"
}

# Values, not whole responses: later releases may add keys.
look() {
  souk stock list -o json | jq -c '.levels[] | [.sku_id, .on_hand, .committed]'
  souk customer export ada@example.org -o json | jq -c '[.events[] | [.kind, .sku_id]]'
  souk source list -o json | jq -c '.sources[] | [.source_id, .last_sequence]'
  stream wms 4 | jq -c '[.known_before, .applied]'
  { stream retired 1 2>&1 || true; } | grep -o 'source was deleted' | head -n 1
  souk stock audit || return
  if [ "${name:-}" = backup ]; then return; fi # a restore has new token secrets
  [ "$(souk call ListSkus "{\"pageToken\": \"$(< "$golden/page_token.txt")\"}" | jq '.skus | length')" = 1 ]
}

if [ "${2:-}" = --write ]; then write_format; else check_format; fi
