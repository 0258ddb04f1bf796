#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# all: only
# targets: soukd souk
# timeout: 300
# Personal recommendations on the UCI Online Retail invoices (SOUK_DATA), at default settings.
# shellcheck source=../integration/cluster.bash
. "$(dirname "$0")/../integration/cluster.bash"
file=${SOUK_DATA:-}/online_retail/online_retail.csv.xz
[ -f "$file" ] || skip "no online_retail/online_retail.csv.xz in SOUK_DATA"
cluster_begin "$1"
node_up 1
"$bin/souk" --address "$(address 1)" import online-retail "$file" \
  --rejects "$folder/rejects.csv" > /dev/null 2>&1 || fail "the import"

shown() { # COUNT OPTION...
  "$bin/souk" --address "$(address 1)" -o json rec --count "$@" |
    python -c 'import json, sys; print(*(item["sku_id"] for item in json.load(sys.stdin)["items"]))'
}

first=$(shown 3 --placement buy-again --customer 12381)
[ "$first" = "22423 47566 22720" ] || fail "buy-again of customer 12381 begins $first"
echo "ok - buy-again orders the lines of a single invoice by popularity"

customers=$(xzcat "$file" | awk -F, 'NR % 3000 == 2 && $(NF - 1) != "" {print int($(NF - 1))}' | sort -u | head -40)
most=$(for customer in $customers; do shown 10 "$customer"; done | tr ' ' '\n' | sort | uniq -c | sort -rn | awk 'NR == 1 {print $1}')
[ "$most" -le 20 ] || fail "for-you shows one SKU to $most of 40 customers"
echo "ok - for-you shows no SKU to more than half of the customers ($most of 40)"
