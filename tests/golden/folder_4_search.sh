#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk souk_faults
# timeout: 120
# Format 4: synonyms, an exploration slot, a rule on age, and the guessed lots of a return and of a stock value.
#     folder_4_search.sh BUILD --write    writes folder_4_search/
format=4_search
# shellcheck source=tests/golden/format.bash
. "$(dirname "$0")/format.bash"

# SKUs age and guesses lapse, so the clock is set.
faults_begin 1
clients_in=${node_in[1]}
set_clock() { faults_set 1 $(($(date -d "$1" +%s) - EPOCHSECONDS)) 0; }

fill() {
  souk location put main
  for sku in PAN NEW; do souk sku put $sku --name 'Frying pan' && souk stock set $sku main 5; done
  souk apply -f - << 'END'
apiVersion: souk.dev/v1
kind: Merchandising
spec:
  synonyms: [{words: [skillet, frying pan]}]
  placements: [{name: home, extends: for-you, exploration: {positions: [1]}}]
  rules: [{name: embargo, items: 'sku_id = NEW AND age_days < 1', exclude: true}]
END
  souk sku put JAM --lot-tracking lots
  for lot in A B; do souk stock adjust JAM main 4 --reason receipt --lot $lot; done
  order=$(held JAM:5)
  souk hold commit "$order" && souk hold fulfil "$order" && souk hold return "$order" JAM:1
  souk stock set JAM main 3 && souk stock set JAM main 1
}

lots() { souk stock lots -o json | jq -c '[.lots[] | [.lot, .on_hand, .quality_control]]'; }

look() {
  souk rec --query skillet --budget 2s -o json | jq -c '[.items[].sku_id]'
  souk rec --placement home --count 1 --budget 2s -o json | jq '.items[0].reasons[-1].kind'
  lots
}

resume() {
  souk stock set JAM main 4 > /dev/null
  [ "$(lots)" = '[["A",1,null],["B",3,null]]' ] || fail "$1: the guesses of the values: $(lots)"
  souk stock block JAM B > /dev/null
  [ "$(souk stock get JAM main -o json | jq .quality_control)" = 4 ] || fail "$1: the guess of the return: $(lots)"
}

if [ "${2:-}" = --write ]; then
  set_clock 2026-01-01T12:00:00Z
  write_format
else
  set_clock 2026-01-01T12:01:00Z
  check_format
fi
