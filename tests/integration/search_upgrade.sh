#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 900
# all: only
# releases: 0.3
# Searches beside nodes of release 0.3, and what waits for the end of the upgrade.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/cluster.bash"
old=$("$(dirname "$0")/../lib/released.sh" "$1" 0.3)
cluster_begin "$1"
new=$bin

upgrade() {
  node_stop "$1"
  node_up "$1"
  await "a healthy cluster" 60 souk_at 1 status > /dev/null
}
finds() { # NODE COUNT OPTION...
  [ "$(souk_at "$1" rec --count 50 "${@:3}" -o json | jq '.items | length')" = "$2" ] || fail "rec at $*"
}
waits() {
  ! souk_at 1 "$@" > "$folder/out" 2>&1 || fail "$* was accepted"
  grep -q 'souk cluster finalize' "$folder/out" || fail "$* said: $(cat "$folder/out")"
}

bin=$old
cluster_form
{ echo sku_id,name,stock_tracking; printf 'A%d,Red mug,untracked\n' {1..20}; } > "$folder/catalog.csv"
souk_at 1 import catalog "$folder/catalog.csv" > /dev/null 2>&1
printf 'apiVersion: souk.dev/v1\nkind: Merchandising\nspec: {synonyms: [{words: [mug, cup]}]}\n' > "$folder/m.yaml"
bin=$new
for upgraded in 1 2; do
  upgrade "$upgraded"
  for node in 1 3; do
    finds "$node" 20 --query 'red mugs'
    finds "$node" 0 --query 'green mugs'
  done
done
waits rec --query mug --facet brand
waits rec --filter name:mug
waits apply -f "$folder/m.yaml"
waits rec --placement new --filter 'age_days < 9'
waits sku list --filter 'age_days < 9'
for spec in 'rules: [{name: a, items: age_days < 9, boost: 2}]' \
  'placements: [{name: a, extends: new, exploration: {positions: [1]}}]'; do
  waits apply -f - <<< "{apiVersion: souk.dev/v1, kind: Merchandising, spec: {$spec}}"
done
echo "ok - old and new nodes search for all words, and pages and synonyms wait"

for node in 1 3; do
  { souk_at "$node" stock count submit C A1=1:L1 2>&1 || true; } | grep -q 'souk cluster finalize' || fail "a count by lot at $node"
done
echo "ok - a count by lot waits, at an old node too"

upgrade 3
souk_at 1 cluster finalize > /dev/null 2>&1 || fail "finalize"
souk_at 1 apply -f "$folder/m.yaml" > /dev/null
finds 1 15 --query 'green cups' --offset 5
echo "ok - the stored catalogue needs no new import"
