#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 240
# all: only
# The merchandising document reaches every node, and survives a join by snapshot, a restart, a
# restore and a recovery.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/cluster.bash"
cluster_begin "$1"

manifest() { # SKU to pin, [VERSION]
  cat << END
apiVersion: souk.dev/v1
kind: Merchandising
metadata: {${2:+version: $2}}
spec:
  timeZone: Asia/Kathmandu
  placements: [{name: home, extends: new}]
  rules:
    - {name: pin-$1, items: sku_id = $1, pin: 1}
    - {name: fatigue, cap: {impressions: 1, window: 1d}}
END
}
apply() { manifest "${@:2}" | souk_at "$1" apply -f -; }
pinned() { souk_at "$1" rec --placement home --count 1 "${@:3}" 2>&1 | grep -q "pinned by pin-$2"; }
in_effect() { await "node $1 to pin $2" 60 pinned "$@"; }

cluster_form
souk_at 1 location put main > /dev/null
for sku in A B C D; do
  souk_at 1 sku put $sku > /dev/null
  souk_at 1 stock set $sku main 5 > /dev/null
done
apply 2 A > /dev/null
for node in 1 2 3; do in_effect $node A; done
answer=$(souk_at 3 rec --placement home 2>&1 | sed -n 's/^why: souk rec explain //p')
echo "ok - a document applied at one node is in effect on all"

editors=()
for sku in B C D; do
  apply $((${#editors[@]} + 1)) $sku 1 > "$folder/$sku.out" 2>&1 &
  editors+=($!)
done
wait "${editors[@]}" || true
won=$(cd "$folder" && grep -l 'configured (version 2)' [BCD].out | cut -c1)
[ "${#won}" = 1 ] || fail "these editors of one version won: $won"
[ "$(cat "$folder"/[BCD].out | grep -c ETAG_MISMATCH)" = 2 ] || fail "the others were not told"
for node in 1 2 3; do in_effect $node "$won"; done
souk_at 1 rec explain "$answer" | grep -q 'pin-A pinned 1 (version 1)' || fail "the kept answer changed"
echo "ok - of three editors of one version one wins, and a kept answer keeps its version"

souk_at 2 merchandising get > "$folder/got.yaml"
souk_at 3 diff -f "$folder/got.yaml" > /dev/null || fail "the printed document differs"
[ "$(souk_at 1 status | grep -cE '^ +[123] .* 20[0-9-]+T')" = 3 ] || fail "status lacks a node's start time"
node_kill 3
apply 1 A > /dev/null
souk_at 1 events record impression A --customer ann > /dev/null
node_up 3
in_effect 3 A
await_settled 1 "1, 2, 3"
verified 1 1000000
capped() { souk_at "$1" rec ann --placement home -o json | grep -q '"capped"'; }
await "a cap" 30 capped 3
souk_at 1 customer put ann --no-personalization > /dev/null
await "the cap to end with consent" 30 pinned 3 A --customer ann
souk_at 1 customer put ann --consent > /dev/null
echo "ok - a node that was down catches up, and caps follow consent"

souk_at 1 backup create "$folder/backup" > /dev/null 2>&1 || fail "backup create"
node_kill 1 2 3
node_up 3 --recover --recover-from "$folder/node2"
in_effect 3 A
node_kill 3
node_up 4 --restore "$folder/backup"
in_effect 4 A
await "a cap after the restore" 30 capped 4
souk_at 4 cluster init > /dev/null 2>&1 || fail "cluster init"
node_up 5 --join "$(peer_address 4)"
in_effect 5 A
apply 5 B 3 | grep -q 'version 4' || fail "the version did not survive"
souk_at 5 customer erase ann --yes > /dev/null
await "the cap to end with an erasure" 30 pinned 4 B --customer ann
! capped 4 || fail "an erased customer's impressions still count"
echo "ok - recovery, restore and a join by snapshot keep the document"
