#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk souk_faults
# timeout: 120
# Format 4: blocked lots, a minimum shelf life, a level imported with its lots, an open count by lot, and update ids.
#     folder_4_lots.sh BUILD --write    writes folder_4_lots/
format=4_lots
# shellcheck source=tests/golden/format.bash
. "$(dirname "$0")/format.bash"

# Update ids last for a day, so the clock is set.
faults_begin 1
clients_in=${node_in[1]}
set_clock() { faults_set 1 $(($(date -d "$1" +%s) - EPOCHSECONDS)) 0; }

note() { # SOURCE DELTA
  echo '{"note": 7, "location": "main", "lines": [{"sku": "MUG", "delta": '"$2"'}]}' > "$folder/note.jsonl"
  souk stock stream "$folder/note.jsonl" --source "$1" --expand lines --record-id note > /dev/null 2>&1
}

fill() {
  souk location put main
  souk sku put MUG && note first 2
  souk sku put JAM --lot-tracking lots --min-shelf-life 30
  printf '%s\n' sku,location,lot,expiry,qty JAM,main,{A,B},2200-01-01,6 JAM,main,old,2020-01-01,4 > "$folder/stock.csv"
  souk import stock "$folder/stock.csv"
  souk stock block JAM B --reason glass && souk stock block JAM absent
  souk stock set JAM main 15 --reason count
  souk stock count start C main && souk stock count submit C JAM=5:A JAM=7:B
  souk stock adjust JAM main -2 --reason sale
}

look() {
  souk stock lots -o json | jq -c '.lots[] | [.lot, .on_hand, .damaged, .quality_control, .block_reason]'
  souk sku get JAM -o json | jq .min_shelf_life_days
  souk stock get MUG main -o json | jq .on_hand
}

resume() {
  note second 2 && note third 3
  [ "$(souk stock get MUG main -o json | jq .on_hand)" = 2 ] || fail "$1: the update ids"
  souk stock count close C > /dev/null
  [ "$(souk stock lots JAM main -o json | jq -c '[.lots[] | .on_hand, .quality_control]')" = '[3,null,7,7]' ] || fail "$1: the count"
  souk stock audit > /dev/null || fail "$1: the audit"
}

if [ "${2:-}" = --write ]; then
  set_clock 2026-01-01T12:00:00Z
  write_format
else
  set_clock 2026-01-01T12:01:00Z
  check_format
fi
