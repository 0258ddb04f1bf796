#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# all: only
# targets: soukd souk
# timeout: 900
# Every UCI Online Retail invoice (SOUK_DATA), credit notes included, imports as an order with its exact amount.
# shellcheck source=../integration/cluster.bash
. "$(dirname "$0")/../integration/cluster.bash"
file=${SOUK_DATA:-}/online_retail/online_retail.csv.xz
[ -f "$file" ] || skip "no online_retail/online_retail.csv.xz in SOUK_DATA"
cluster_begin "$1"
node_up 1
SOUK_ADDRESS=$(address 1) python "$(dirname "$0")/retail_orders.py" "$bin/souk" "$file" "$folder" || fail "the invoices"
