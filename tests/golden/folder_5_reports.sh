#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk
# timeout: 120
# Format 5: an order with three reporters and postage, a credit note, and a sale from before the first receipt.
#     folder_5_reports.sh BUILD --write    writes folder_5_reports/
format=5_reports
# shellcheck source=tests/golden/format.bash
. "$(dirname "$0")/format.bash"

report() { # NUMBER REPORTER VERSION FIELDS
  souk call RecordOrder "$(jq -n "def eur(n): {currency: \"EUR\", units: n};
    {order: {source: \"web\", orderNumber: \"$1\", reporter: \"$2\", version: $3, updateTime: \"2026-01-02T00:00:00Z\", $4}}
    | (.order.shipments[]?, .order.returns[]?).time = .order.updateTime")"
}

shop() { # VERSION SHIPPED
  report 1 web "$1" "buyer: {customerId: \"ann\"},
    lines: [{skuId: \"S1\", locationId: \"main\", quantity: 3, shipped: $2, total: eur(30)}, {reference: \"postage\", total: eur(5)}]"
}

warehouse() { report 1 warehouse 4 'shipments: [{id: "parcel", skuId: "S1", quantity: 2, locationId: "main"}]'; }

fill() {
  souk location put main
  souk location put store
  souk sku put S1
  souk backup journal "$folder/backups" --once
  shop 1 0
  warehouse
  report 1 till 1 'returns: [{id: "r", skuId: "S1", quantity: 1, locationId: "store", condition: "RETURN_CONDITION_DAMAGED"}]'
  report 2 till 1 'buyer: {customerId: "ann"}, returns: [{id: "c", skuId: "S1", quantity: 1, locationId: "store", refund: eur(7)}]'
  souk call AdjustStock '{"adjustment": {"skuId": "S1", "locationId": "main", "quantity": 5, "reason": "STOCK_REASON_RECEIPT"}}'
  pack_journal
}

look() {
  for number in 1 2; do
    souk hold lookup web $number -o json | jq -c '[.state, .totals.total, .totals.refund, .shipments, .returns]'
  done
  for location in main store; do
    souk call GetStockLevel "{\"skuId\": \"S1\", \"locationId\": \"$location\"}" | jq -c '.level | [.onHand, .committed, .damaged]'
  done
}

resume() {
  expect '"duplicate"' warehouse
  expect UPDATED shop 2 2
  look | diff -u "$golden/expected.txt" - >&2 || fail "$1: the shop's echo has changed the order"
  souk stock audit > /dev/null || fail "$1: the audit"
}

if [ "${2:-}" = --write ]; then
  write_format
else
  check_format
  check_journal
fi
