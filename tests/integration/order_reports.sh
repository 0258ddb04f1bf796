#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk
# timeout: 90
# all: only
# The recall list, the work list, and what refusals of orders say, with the SKUs on several shards.
# shellcheck source=cluster.bash
. "$(dirname "$0")/cluster.bash"
cluster_begin "$1"
node_up 1 --hash-seed 7

does() { said=$(souk_at 1 "$@" -o jsonl 2>&1) || fail "souk $*: $said"; }
# refuses PATTERN ARGUMENT...
refuses() {
  said=$(souk_at 1 "${@:2}" 2>&1) && fail "souk ${*:2} succeeds: $said"
  [[ $said =~ $1 ]] || fail "souk ${*:2} does not say $1: $said"
}
# lists REFERENCES ARGUMENT...: the command lists exactly these orders.
lists() {
  does "${@:2}"
  found=$(sed -n 's/.*"reference": *"\([^"]*\)".*/\1/p' <<< "$said" | sort | xargs)
  [ "$found" = "$1" ] || fail "souk ${*:2} lists '$found' instead of '$1'"
}
# orders REFERENCE LINE...: sets $order.
orders() {
  does hold create "${@:2}" --reference "$1"
  [[ ${said// /} =~ \"hold_id\":\"([^\"]*) ]] && order=${BASH_REMATCH[1]}
  does hold commit "$order"
}
stocks() { does sku put "$1" && does stock set "$@"; }

for location in a b; do does location put "$location"; done

does sku put MILK --lot-tracking lots
does stock adjust MILK a +3 --lot BAD --expires 2090-01-01
does stock adjust MILK a +3 --lot GOOD --expires 2091-01-01
orders una MILK
does hold fulfil "$order"
does hold unship "$order"
does hold fulfil "$order" MILK --lot GOOD
orders vic MILK:2
does hold fulfil "$order"
does hold unship "$order" MILK:1
orders wim MILK
does hold fulfil "$order"
does hold unship "$order"
does hold fulfil "$order" MILK --lot BAD --deducted
lists 'vic wim' hold buyers --lot BAD
lists 'vic wim' hold buyers --lot BAD --sku MILK
lists una hold buyers --lot GOOD

# A block ignores case, so its recall must too.
does sku put JAM --lot-tracking lots
for lot in una:AB1 vic:ab1 wim:Ab1; do
  does stock adjust JAM a +1 --lot "${lot#*:}"
  orders "${lot%:*}" JAM
  does hold fulfil "$order"
done
lists 'una vic wim' hold buyers --lot AB1
lists 'una vic wim' hold buyers --lot aB1 --sku JAM
does stock adjust JAM a +1 --lot Strawberry-Harvest-7
orders una JAM
does hold fulfil "$order"
lists una hold buyers --lot STRAWBERRY-HARVEST-7
[[ ! $said =~ warning ]] || fail "a long name gets a warning: $said"

does sku put PHONE --lot-tracking serials
does stock adjust PHONE a +3 --serials s1,s2,s3
orders una PHONE:2
refuses 'souk stock lots PHONE --serials' hold fulfil "$order" PHONE --serials s9
does hold fulfil "$order" PHONE:2 --serials s1,s2
does hold unship "$order" PHONE --serials s1
orders vic PHONE
does hold fulfil "$order" PHONE --serials s1
lists vic hold buyers --serial s1
lists una hold buyers --serial s2

# The lot is first named when the shipment is undone, which must not cancel the later shipment.
stocks TEA a 1
orders una TEA
does hold fulfil "$order"
does hold unship "$order" TEA --lot LATE
does hold fulfil "$order" TEA --lot LATE
lists una hold buyers --lot LATE
lists una hold buyers --lot LATE --sku TEA
echo "ok - a recall lists the orders whose shipment stands"

for sku in R1 R2 R3 R4 R5; do stocks "$sku" a 2; done
stocks FAR b 1
orders all R1 R2 R3 R4 R5 R5 FAR
for sku in R1 R2 R3 R4; do
  lists all hold find --sku R1 --ready
  does stock move "$sku" 2 a a/quality_control
  lists '' hold find --sku R1 --ready
  lists all hold find --sku R1
  does stock move "$sku" 2 a/quality_control a
done
does stock move R5 1 a a/damaged
lists '' hold find --sku R1 --ready --location a
lists all hold find --ready --location b
does hold cancel "$order" R5
lists all hold find --sku R1 --ready
does hold fulfil "$order"

{ echo sku_id,name && seq -f 'M%g,Many' 150; } > "$folder/skus.csv"
{ echo sku_id,location_id,on_hand && seq -f 'M%g,b,1' 150; } > "$folder/stock.csv"
does import catalog "$folder/skus.csv"
does import stock "$folder/stock.csv"
mapfile -t many < <(seq -f 'M%g' 150)
orders many "${many[@]}"
for sku in M1 M50 M100 M150; do
  lists many hold find --ready --location b
  does stock set "$sku" b 0
  lists '' hold find --ready --location b
  does stock set "$sku" b 1
done

does sku put EGG --lot-tracking lots
does stock adjust EGG a +1 --lot OLD --expires "$(date -u -d '5 seconds' +%FT%TZ)"
orders egg EGG
sleep 5
lists '' hold find --sku EGG --ready
does stock adjust EGG b +1 --lot NEW
orders fresh EGG
lists fresh hold find --sku EGG --ready --limit 1
echo "ok - the work list has only orders that can ship"

stocks A a 3
stocks B a 9
does sku put K --kit A:2,B
does sku put K2 --kit A
refuses "requested 1 of kit 'K', but .* its part 'A'.*souk stock check K:" hold create K K2:2
refuses "requested 2, available 1 of kit 'K'.*souk stock check K:" hold create K:2
does sku put OUTER --kit B,K2
does sku put BROKEN --kit B,NOPE
refuses "a part of the kit does not exist.*souk stock check BROKEN " hold create BROKEN
[ "$({ souk_at 1 stock check OUTER -o json || true; } | jq -c '.lines[] | [.ok, .available, .failed_part_id]')" = '[false,0,"K2"]' ] ||
  fail "stock check accepts a kit in a kit"
orders kit K
lists kit hold find --sku K --location a
lists '' hold find --sku K --location b
refuses "NOT_FOUND.*no location 'nope'" hold find --location nope
refuses "NOT_FOUND.*no location 'nope'" hold find --location nope --sku K
refuses ': a kit has no lot or serial numbers' hold fulfil "$order" K --serials k2
does hold fulfil "$order" A:2
refuses "a part of the kit has shipped.*souk hold cancel $order " hold cancel "$order" K
does stock set B b 9
does location put b --disabled yes
refuses 'available 0.*disabled.*souk location get b ' hold move "$order" --to b
refuses 'available 0.*disabled' hold move "$order" B --to b
does hold cancel "$order" B
lists kit hold find --sku K --location a
echo "ok - kits are found where their parts are, and refusals name their cause"
