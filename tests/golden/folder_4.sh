#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk
# timeout: 120
# Format 4: an order that bypassed a shard, and a private session.
#     folder_4.sh BUILD --write    writes folder_4/
format=4
# shellcheck source=tests/golden/format.bash
. "$(dirname "$0")/format.bash"
skus=(S{1..12})

# Only a cluster can lose a shard. Its backup becomes node 1.
order_during_an_outage() {
  cluster_form_unreplicated
  souk location put main
  for sku in "${skus[@]}"; do souk sku put "$sku" && souk stock set "$sku" main 5; done
  node_kill 3
  for sku in "${skus[@]}"; do if souk sku get "$sku"; then first=$sku; fi; done
  souk hold commit "$(held "$first" "${skus[@]}" --best-effort --owner ada)"
  node_up 3
  await "a backup" 30 souk backup create "$folder/backup"
  node_kill 1 2 3
  rm -r "$folder"/node?
  node_port=()
  # shellcheck disable=SC2086
  "$bin/soukd" --dir "$folder/node1" --restore "$folder/backup" --no-serve $node_settings
}

fill() {
  souk events record view S1 S2 --visitor guest
  for visitor in a b c; do souk events record view S1 S3 --visitor $visitor --session souk-private:x; done
}

look() {
  souk hold list --owner ada -o json | jq -c '.holds[] | [.state, [.lines[] | [.sku_id, .granted]]]'
  souk call Recommend '{"placement": "session", "sessionItems": ["S1"], "excludeCurrent": true, "count": 1}' |
    jq -r '.items[0] | .skuId // .sku_id'
}

resume() {
  souk hold fulfil "$(souk hold list --owner ada -o json | jq -r '.holds[0].hold_id')" > /dev/null || fail "$1: the order does not ship"
  souk stock audit > /dev/null || fail "$1: the audit"
}

if [ "${2:-}" = --write ]; then
  order_during_an_outage > /dev/null
  write_format
else
  check_format
fi
