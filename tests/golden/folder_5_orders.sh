#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk
# timeout: 120
# Format 5: orders that state how they ended, in the log and in the journal.
#     folder_5_orders.sh BUILD --write    writes folder_5_orders/
format=5_orders
# shellcheck source=tests/golden/format.bash
. "$(dirname "$0")/format.bash"

record() { # STATE CANCELLED
  souk call RecordOrder "$(jq -n --arg state "$1" --arg cancelled "$2" '{order: {
    source: "till", orderNumber: $state, version: 1, updateTime: "2026-01-02T00:00:00Z", endState: "HOLD_STATE_\($state)",
    lines: [{skuId: "S1", quantity: 3, shipped: 1, $cancelled, total: {currency: "EUR", units: 30}}]}}')"
}

fill() {
  souk location put main
  souk sku put S1
  souk stock set S1 main 5
  souk backup journal "$folder/backups" --once
  record CANCELLED 2
  record FULFILLED 2
  pack_journal
}

look() {
  for number in CANCELLED FULFILLED; do
    souk hold lookup till $number -o json | jq -c '[.state, .totals.refund, (.lines[] | .shipped, .cancelled)]'
  done
}

resume() {
  expect "has open units" record CANCELLED 1
  expect "must be FULFILLED or CANCELLED" record HELD 2
  souk stock audit > /dev/null || fail "$1: the audit"
}

if [ "${2:-}" = --write ]; then
  write_format
else
  check_format
  check_journal
fi
