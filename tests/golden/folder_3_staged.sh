#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk souk-load
# timeout: 120
# The parallel commits of format 3. The backup and the killed node were taken during three-shard holds, so some
# are undecided, and past their TTL by now. Opening the data must decide them and free their units.
#     folder_3_staged.sh BUILD --write    writes folder_3_staged/
format=3_staged
# shellcheck source=tests/golden/format.bash
. "$(dirname "$0")/format.bash"
node_settings+=" --sku-shards 3"
keys=12

load() { "$bin/souk-load" --address "$(address 1)" --keys $keys --warmup 0 --clients 6 "$@"; }

fill() {
  load --setup --mix read --seconds 0.01
  # shellcheck disable=SC2046
  order=$(held $(seq -f 'sku-%06g:2' 0 $((keys - 1))) --owner ada --reference every-shard)
  souk hold commit "$order"
  load --lines 3 --ttl-ms 1000 --deadline-ms 100 --seconds 0.15 2> /dev/null &
  while nothing_held; do :; done
}

nothing_held() { souk stock list -o json | jq -e '.levels | map(.held) | add == 0'; }

look() {
  await "the holds to expire" 30 nothing_held
  souk stock list -o json | jq -c '.levels | map([.sku_id, .held, .committed]) | sort[]'
  souk hold list --owner ada -o json | jq -c '.holds[] | [.reference, .state]'
  souk stock audit > /dev/null
  first_watched_order | jq -r .reference
}

if [ "${2:-}" = --write ]; then write_format; else check_format; fi
