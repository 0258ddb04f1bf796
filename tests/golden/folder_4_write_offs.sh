#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk souk_faults
# timeout: 120
# Format 4: unsellable units that were written off, and the expiry of a lot that has left the stock.
#     folder_4_write_offs.sh BUILD --write    writes folder_4_write_offs/
format=4_write_offs
# shellcheck source=tests/golden/format.bash
. "$(dirname "$0")/format.bash"

# Write-offs are remembered only for days, so the clock is set.
faults_begin 1
clients_in=${node_in[1]}
set_clock() { faults_set 1 $(($(date -d "$1" +%s) - EPOCHSECONDS)) 0; }

fill() {
  souk location put main
  for sku in JAM MILK; do souk sku put $sku --lot-tracking lots; done
  souk stock adjust JAM main 5 --reason receipt --lot ab1
  souk stock block JAM AB1 --reason glass
  souk stock adjust JAM main -4 --reason loss --lot ab1
  souk stock adjust MILK main 3 --reason receipt --lot X --expires 2025-01-01
  souk stock adjust MILK main -3 --reason loss --lot X
}

lots() { souk stock lots -o json | jq -c '[.lots[] | select(.on_hand > 0) | [.lot, .on_hand, .damaged, .quality_control]] | sort'; }
look() { lots; }

resume() {
  souk stock set JAM main 5 > /dev/null
  souk stock adjust MILK main 1 --reason found --lot X > /dev/null
  [ "$(lots)" = '[["X",1,1,null],["ab1",5,null,5]]' ] || fail "$1: the units that came back: $(lots)"
}

if [ "${2:-}" = --write ]; then
  set_clock 2026-01-01T12:00:00Z
  write_format
else
  set_clock 2026-01-01T12:01:00Z
  check_format
fi
