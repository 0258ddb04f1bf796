#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 180
# all: only
# Search, similar words and release times on three nodes, and through the command line.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=tests/integration/python.bash
. "$(dirname "$0")/python.bash"
cluster_begin "$1"
cluster_form
python_with search.py 1 2 3
# shellcheck disable=SC2046
verified 1 $(shard_ids 1)

souk_at 2 rec ann --query 'cakes' > "$folder/rec.txt" 2>&1
grep -q 'matches the query; you bought it' "$folder/rec.txt" || fail "rec --query: $(cat "$folder/rec.txt")"
[ "$(souk_at 2 sku list --query 'Häusern' --language german --filter 'price > 1' -o json | jq -c '[.skus[].sku_id]')" = '["HOUSE"]' ] ||
  fail "sku list --query"
[ "$(souk_at 2 page --placements trending:1,search --query 'Häusern' --language German --seed HOUSE -o json |
  jq -c '[.placements[].items | length], .placements[1].items[0].sku_id' | tr -d '\n')" = '[1,1]"HOUSE"' ] || fail "page --query"
echo "ok - souk rec, souk sku list and souk page search"

releases_at() { souk_at "$1" sku list -o json | jq -c '.skus[] | select(.release_time) | [.sku_id, .release_time]' | sort; }
souk_at 1 sku put HOUSE --release 2020-02-03 > /dev/null
souk_at 1 sku put TIER3 --release 2020-02-03 > /dev/null
souk_at 1 sku put TIER3 --release '' > /dev/null
releases_at 1 > "$folder/releases.txt"
{ grep -q '"HOUSE","2020-02-03T' "$folder/releases.txt" && ! grep -q TIER3 "$folder/releases.txt"; } || fail "sku put --release"
souk_at 1 sku put EPOCH1 --release 1970-01-01 > /dev/null
printf 'sku_id,name,release_time\nEPOCH2,Old,1970-01-01\n' > "$folder/epoch.csv"
souk_at 1 import catalog "$folder/epoch.csv" > /dev/null 2>&1
releases_at 1 > "$folder/releases.txt"
[ "$(grep -c '"EPOCH.","1970-01-01T' "$folder/releases.txt")" = 2 ] || fail "a release at the epoch: $(cat "$folder/releases.txt")"
souk_at 1 page --content none > "$folder/page.txt" 2>&1 && fail "an unknown content slot"
grep -q 'try: souk merchandising get' "$folder/page.txt" || fail "an unknown content slot: $(cat "$folder/page.txt")"
node_up 4
{ souk_at 1 export catalog "$folder/catalog.csv" && souk_at 4 import catalog "$folder/catalog.csv"; } \
  > "$folder/copy.out" 2>&1 || fail "copying the catalogue: $(cat "$folder/copy.out")"
releases_at 4 | diff -u "$folder/releases.txt" - || fail "the copy has other release times"
echo "ok - an export and an import keep release times"
python_with search_pages.py 1 2 3
