#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 120
# Format 2 has to open in every later release, and say what it said: a data directory left by
# kill -9, the same after SIGTERM, and a backup. folder.sh does this for format 1.
format=2
# shellcheck source=tests/golden/format.bash
. "$(dirname "$0")/format.bash"

merchandise() {
  local token answer
  souk sku put TEA --name Tea --price '6.00 EUR'
  souk stock set TEA leipzig 50
  souk apply -f "$golden/shop.yaml"
  souk customer consent cy@example.org marketing granted
  souk events record view MUG --visitor cookie-88
  souk customer link cy@example.org cookie-88
  souk events record purchase EBOOK --customer cy@example.org --profile mia
  souk customer prefer cy@example.org no-mugs 'name = Mug' --never
  answer=$(souk rec cy@example.org -o json | jq -r .answer_id)
  souk events record cart_add TEA --customer cy@example.org --answer "$answer"
  souk trigger watch --limit 1
  token=$(souk price quote TEA:2 --customer cy@example.org --for-hold -o json | jq -r .quote_token)
  souk hold commit "$(held TEA:2 --quote "$token" --reference order-89)"
}

split() { # SHARD GROUPS-AFTERWARDS
  souk shard split "$1"
  await "the split" 20 cluster_is 1 "len(c['shards']) == $2 and all(s['from_leader'] for s in c['shards'])"
}

fill() {
  local order cart shard
  souk cluster init
  souk limit set event_retention_s 36500d
  souk limit set session_gap_s 20m
  souk location put 'Köln/1'
  souk location put leipzig
  souk sku put 'gid://shop/Phone 1' --name Phone --brand Souk
  souk sku put MUG --name Mug
  souk sku put EBOOK --name Ebook
  souk sku tracking EBOOK untracked
  souk stock adjust 'gid://shop/Phone 1' 'Köln/1' +3 --reason receipt --lot L7 --serials A17,A18,A19
  souk stock set MUG leipzig 10 --occurred 2026-01-01T10:00:00Z
  souk stock adjust MUG leipzig -3 --occurred 2026-01-01T10:05:00Z
  souk stock adjust MUG leipzig -2 --occurred 2026-01-01T09:30:00Z
  order=$(held 'gid\://shop/Phone 1:3' MUG:2 EBOOK:1 --owner ada --reference order-88)
  souk hold commit "$order"
  souk hold fulfil "$order" 'gid\://shop/Phone 1:2' --lot L7 --serials A17,A18
  souk hold cancel "$order" MUG:1
  souk hold return "$order" 'gid\://shop/Phone 1:1' --serials A18 --damaged
  cart=$(held MUG:1 --owner bob)
  souk hold release "$cart"
  souk customer put ada@example.org club=gold --no-evidence
  souk import events "$golden/events.csv" --rejects "$folder/rejects.csv"
  merchandise
  split 5 7
  for shard in 1 2 3 4; do split $shard $((7 + shard)); done
  souk stock adjust MUG leipzig +1
}

# Values, not whole responses: later releases may add keys.
look() {
  souk limit list -o json | jq -c '.limits[] | select(.name == "event_retention_s") | .value'
  souk stock list -o json | jq -c '[.levels[] | [.sku_id, .location_id, .on_hand, .held, .committed, .damaged]] | sort[]'
  souk stock movements --serial A18 -o json | jq -c '.movements[] | [.sku_id, .reason, .lot, .serials]'
  souk hold list --owner ada -o json | jq -c '.holds[] | [.state, .reference, [.lines[] | [.sku_id, .quantity, .granted]]]'
  souk customer get ada@example.org -o json | jq -c '[.customer_id, .attributes]'
  souk rec --customer bob@example.org --placement buy-again --count 1 -o json | jq -c '[.items[].sku_id]'
  souk import events "$golden/events.csv" --rejects "$folder/rejects.csv" -o json | jq -c '[.applied, .duplicates]'
  souk stock movements MUG -o json | jq -c '[.movements[].reason]'
  souk diff -f "$golden/shop.yaml" > /dev/null && echo "the merchandising document is the same"
  souk price redemptions --promotion welcome -o json | jq -c '[.total_uses, (.redemptions[] | .customer_id, .reference)]'
  souk customer persona cy@example.org | awk 'NR > 1 { print $1, $2 }'
  souk customer export cy@example.org -o json | jq -c '[.events[] | [.kind, .sku_id]] | sort'
  souk stock audit
}

check_format
