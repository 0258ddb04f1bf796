#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk
# timeout: 120
# Format 4: recorded orders, the money and pricing context of lines, and an order that has changed its buyer.
#     folder_4_orders.sh BUILD --write    writes folder_4_orders/
format=4_orders
# shellcheck source=tests/golden/format.bash
. "$(dirname "$0")/format.bash"

record() { # VERSION BUYER REFUND
  souk call RecordOrder "$(jq -n --arg version "$1" --arg buyer "$2" --arg refund "$3" '{order: {
    source: "till", orderNumber: "7", $version, buyer: {customerId: $buyer}, updateTime: "2026-01-02T00:00:00Z",
    lines: [{reference: "a", skuId: "S1", quantity: 9, shipped: 2, returned: 1,
             total: {currency: "EUR", units: 70}, refund: {currency: "EUR", units: $refund}},
            {reference: "b", skuId: "S2", quantity: 1, total: {currency: "EUR", units: 5}}]}}')" | jq -r .outcome
}

fill() {
  souk location put main
  for sku in S{1..4}; do souk sku put "$sku" --price "${sku#S}0.00 EUR" --cost '4.00 EUR' && souk stock set "$sku" main 5; done
  record 1 ada 7 && record 2 ben 7 && record 3 ben 9
  order=$(held S3:2 --owner cleo --quote "$(souk price quote S3:2 --market 'fi' --totals --for-hold -o json | jq -r .quote_token)")
  souk hold commit "$order" --customer cleo
  souk hold edit "$order" remove S3:1 add S4:1 --even
}

look() {
  { souk hold lookup till 7 -o json && souk hold list --owner cleo -o json | jq '.holds[]'; } |
    jq -c '.version, (.lines[] | [.line_id, .reference, .sku_id, .backordered, .sale.total, .sale.refund, .sale.unit_cost])'
  souk customer insights ada ben cleo -o json | jq -c '[.customers[].spend[0].total]'
}

resume() {
  [ "$(record 2 ada 0) $(record 4 ben 10)" = "RECORD_OUTCOME_IGNORED RECORD_OUTCOME_UPDATED" ] || fail "$1: the versions"
  souk stock audit > /dev/null || fail "$1: the audit"
}

if [ "${2:-}" = --write ]; then write_format; else check_format; fi
