#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 120
# parallel: yes
# The redemptions of format 3: uses in stripes, which a later limit counts. Once the data is 30 days old,
# opening it moves the shipped ones to the archive, which must not change what it says.
#     folder_3_promotions.sh BUILD --write    writes folder_3_promotions/
format=3_promotions
# shellcheck source=tests/golden/format.bash
. "$(dirname "$0")/format.bash"

promote() { # FIELDS
  printf '%s\n' 'apiVersion: souk.dev/v1' 'kind: Merchandising' 'spec:' \
    "  promotions: [{name: spring, percent: 10$1}]" > "$folder/shop.yaml"
  souk apply -f "$folder/shop.yaml"
}

fill() {
  souk location put leipzig
  promote ""
  for sku in MUG JUG TEA POT; do
    souk sku put $sku --price '10 EUR'
    souk stock set $sku leipzig 9
    for customer in ada ben; do
      token=$(souk price quote $sku --customer $customer --for-hold -o json | jq -r .quote_token)
      order=$(held $sku --quote "$token" --reference "$customer-$sku")
      souk hold commit "$order"
    done
    if [ $sku = POT ]; then souk hold cancel "$order"; else souk hold fulfil "$order"; fi
  done
  promote ", limitPerCustomer: 4"
}

look() {
  souk price redemptions --promotion spring -o json |
    jq -c '.total_uses, ([.redemptions[] | [.reference, .customer_id, .state, .given_back]] | sort[])'
  for customer in ada ben; do
    souk price quote MUG --customer $customer | awk 'NR > 1 { print $4 }'
  done
}

if [ "${2:-}" = --write ]; then write_format; else check_format; fi
