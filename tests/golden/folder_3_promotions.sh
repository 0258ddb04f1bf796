#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk souk_faults
# timeout: 120
# The redemptions of format 3: uses in stripes and in the archive, which a later limit counts. Once the data is
# 30 days old, opening it archives more of them, which must not change what it says.
#     folder_3_promotions.sh BUILD --write    writes folder_3_promotions/
format=3_promotions
# shellcheck source=tests/golden/format.bash
. "$(dirname "$0")/format.bash"

promote() { # FIELDS
  printf '%s\n' 'apiVersion: souk.dev/v1' 'kind: Merchandising' 'spec:' \
    "  promotions: [{name: spring, percent: 10$1}]" > "$folder/shop.yaml"
  souk apply -f "$folder/shop.yaml"
}

sell() { # SKU ENDING, for Ben's order
  souk sku put "$1" --price '10 EUR'
  souk stock set "$1" leipzig 9
  for customer in ada ben; do
    token=$(souk price quote "$1" --customer $customer --for-hold -o json | jq -r .quote_token)
    order=$(held "$1" --quote "$token" --reference "$customer-$1")
    souk hold commit "$order"
    if [ $customer = ada ]; then souk hold fulfil "$order"; else souk hold "$2" "$order"; fi
  done
}

fill() {
  node_stop 1
  rm -r "$folder/node1"
  faults_begin 1
  faults_set 1 $((-40 * 86400)) 0
  node_up 1
  (
    export LD_PRELOAD=$bin/souk_faults.so SOUK_FAULTS=$folder/faults1
    souk location put leipzig
    promote ""
    sell MUG fulfil
    sell JUG cancel
    sell CUP fulfil
  )
  node_stop 1
  faults_set 1 0 0
  node_up 1 --clock-step-wait-s 0
  sell TEA fulfil
  sell POT get
  promote ", limitPerCustomer: 5"
}

look() {
  souk price redemptions --promotion spring -o json |
    jq -c '.total_uses, ([.redemptions[] | [.reference, .customer_id, .state, .given_back]] | sort[])'
  for customer in ada ben; do
    souk price quote MUG --customer $customer | awk 'NR > 1 { print $4 }'
  done
}

if [ "${2:-}" = --write ]; then write_format; else check_format; fi
