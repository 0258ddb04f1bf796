#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 300
# alone: because a promotion must be stored within the 300 ms before it starts
# A discount never raises the price, limits bind the buyer, and the prior price is what the public could pay.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=tests/integration/python.bash
. "$(dirname "$0")/python.bash"
cluster_begin "$1"
cluster_form
python_with fair_prices.py 1 2 3
export SOUK_ADDRESS
SOUK_ADDRESS=$(address 1)
echo '{apiVersion: souk.dev/v1, kind: Merchandising, spec: {promotions: [{name: old, percent: 5, importedCodes: true}]}}' \
  > "$folder/shop.yaml"
"$bin/souk" apply -f "$folder/shop.yaml" > /dev/null
printf 'code,expires\nPAST,%s\nTODAY,%s\n' "$(date -ud yesterday +%F)" "$(date -ud '5 minutes' +%F)" > "$folder/codes.csv"
"$bin/souk" import codes "$folder/codes.csv" --promotion old > /dev/null
statuses=$("$bin/souk" price quote CAP --code PAST --code TODAY -o json | jq -c '[.codes[].status]')
[ "$statuses" = '["expired","applied"]' ] || fail "the codes are $statuses"
echo "ok - an imported code lasts through its last day"
verified 1 1 2 3 4
echo "ok - the replicas agree"
