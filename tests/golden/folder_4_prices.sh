#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk
# timeout: 120
# Format 4: imported codes, a line with two expiries, a sale for one market, and the newer fields of the document.
#     folder_4_prices.sh BUILD --write    writes folder_4_prices/
format=4_prices
# shellcheck source=tests/golden/format.bash
. "$(dirname "$0")/format.bash"
cart=(MUG MILK{1..4}:6)

sampled() { souk price history MUG --market de -o json | jq -e '.lowest_price == "5.00"'; }

fill() {
  souk location put main
  souk sku put MUG --price '10.00 EUR' && souk stock set MUG main 5
  for sku in MILK{1..4}; do
    souk sku put "$sku" --price '2.00 EUR' --lot-tracking lots
    souk stock adjust "$sku" main +5 --reason receipt --lot old --expires 2090-01-01
    souk stock adjust "$sku" main +5 --reason receipt --lot new
  done
  souk apply -f - << 'END'
apiVersion: souk.dev/v1
kind: Merchandising
spec:
  segments: [{name: trade, when: customer.id = firm}]
  priceLists: [{name: trade, currency: EUR, segments: [trade], contract: true}]
  promotions:
    - {name: stale, percent: 50, items: stock.days_to_expiry < 30000}
    - {name: german, percent: 50, when: context.market = de}
    - {name: old, percent: 90, maxDiscount: 3.00, currency: EUR, group: codes, excludeSaleItems: true,
       importedCodes: true, limitPerCustomer: 9}
END
  printf 'code,customer_id,expire_time,used\nFREE,,2090-01-01,\nTAKEN,,,\nSPENT,,,1\nLATE,,2020-01-01,\nBOBS,bob,,\n' |
    souk import codes - --promotion old
  token=$(souk price quote "${cart[@]}" --totals --code taken --customer ada --for-hold -o json | jq -r .quote_token)
  souk customer link ada phone
  souk hold commit "$(held "${cart[@]}" --quote "$token")" --visitor phone
  await "a sample" 30 sampled
}

look() {
  for code in FREE TAKEN SPENT LATE BOBS; do
    souk price quote MUG --totals --customer ada --code $code -o json | jq -c '[.codes[].status, .totals.total]'
  done
  souk customer orders ada -o json | jq -c '[.orders[].prices[].totals.total]'
  for market in de fr; do souk price history MUG --market $market -o json | jq .lowest_price; done
}

if [ "${2:-}" = --write ]; then write_format; else check_format; fi
