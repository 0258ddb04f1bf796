#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk
# timeout: 120
# Format 4: a struck price, a delayed retention, an order with several lines per shard, and a journal.
#     folder_4_corrections.sh BUILD --write    writes folder_4_corrections/
format=4_corrections
# shellcheck source=tests/golden/format.bash
. "$(dirname "$0")/format.bash"
skus=(S{1..12})

fill() {
  souk location put main
  for sku in "${skus[@]}"; do souk sku put "$sku" --price '10.00 EUR' && souk stock set "$sku" main 5; done
  souk price set S1 '0.10 EUR' --start 2026-01-01 --end 2026-01-02
  souk price set S1 '9.00 EUR' --start 2026-01-02 --end 2026-01-03
  souk price strike S1 '0.10 EUR' --reason typo
  souk limit set ledger_retention_s 36500d --yes
  souk backup journal "$folder/backups" --once
  souk hold commit "$(held "${skus[@]}" --owner ada)" --customer ada
  souk stock set S2 main 9
  pack_journal
}

look() {
  souk price list S1 -o json | jq -c '[.list_prices[].price]'
  souk limit list -o json | jq '.limits[] | select(.name == "ledger_retention_s") | .value'
  souk stock list -o json | jq -c '[.levels[] | [.sku_id, .on_hand, .committed]] | sort'
}

resume() { souk stock audit > /dev/null || fail "$1: the audit"; }

if [ "${2:-}" = --write ]; then
  write_format
else
  check_format
  check_journal
fi
