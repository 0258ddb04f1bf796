#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 900
# all: only
# releases: 0.2
# Files of events that release 0.2 misread bring only their new rows once they have grown, before
# and after the upgrade is finalized.
set -eu
old=$("$(dirname "$0")/../lib/released.sh" "$1" 0.2) || { code=$?; echo "$old"; exit "$code"; }
# shellcheck source=tests/demo/demo_lib.bash
. "$(dirname "$0")/../demo/demo_lib.bash"
new_path=$PATH

# NAME|HEADER|ROW, in which @ is the number of a day. Every row is in its file twice.
shapes=(
    'lookalike|event_type,item_id,user_id,qty,unit_price,order_id,timestamp|purchase,A,k1,6,2.50 EUR,o@,2025-02-0@'
    'ordered|Order ID,Order Date,Customer ID,SKU,Kind|o@,2023-06-0@,k2,A,purchase'
    'undated|when,customer,sku,kind|2023-06-0@,k3,A,view'
    'null|event,sku,user_id,anonymous_id,time,detail|view,A,NULL,v@,2025-02-01,\N'
    'numbered|message_id,kind,sku,customer,time|m@,view,A,k4,2025-02-0@'
    'shared|event_id,user_id,item_id,timestamp,event_type,qty|e@,k5,A,2025-02-0@,purchase,2'
    'thousands|kind,sku,customer,price,currency,time|purchase,A,k6,12.990,CLP,2025-02-0@'
    'guest|kind,sku,customer,visitor,time|view,A,0,g@,2025-02-0@'
    'capital|Name,Email,Financial Status,Created at,Lineitem quantity,Lineitem sku|#@,K8,paid,2025-02-0@,1,A'
    'refunded|Name,Email,Financial Status,Created at,Lineitem quantity,Lineitem sku|#@,k7,refunded,2025-02-0@,1,A'
    'paid|Name,Email,Financial Status,Created at,Lineitem quantity,Lineitem sku|#@,K9,paid,2025-02-0@,1,A'
    'voided|Name,Email,Financial Status,Created at,Lineitem quantity,Lineitem sku|#@,K9,voided,2025-02-0@,1,A'
    'cancelled|Order ID,Order Date,customer,sku,kind,status|o@,2023-06-0@,k10,A,purchase,cancelled'
    'unplaced|when,customer,sku,kind,status|2023-06-0@,k11,A,purchase,cancelled'
)

imports() # NAME DAYS APPLIED [OPTION...]; the newest day comes first
{
    local shape name header row day
    for shape in "${shapes[@]}"; do
        IFS='|' read -r name header row <<< "$shape"
        [ "$name" != "$1" ] || break
    done
    echo "$header" > "$work/$1.csv"
    for day in $(seq "$2" -1 1); do
        printf '%s\n' "${row//@/$day}" "${row//@/$day}" >> "$work/$1.csv"
    done
    expect_exit 0 souk import events "$work/$1.csv" -o json "${@:4}"
    [ "$(field applied < "$work/out")" = "$3" ] || fail "$1 with $2 days: not $3 applied: $(cat "$work/out")"
}

grow() # DAYS RETURNS
{
    for name in lookalike ordered undated null guest capital; do
        imports "$name" "$1" 2
    done
    imports numbered "$1" 1
    imports shared "$1" 1
    imports thousands "$1" 2 --decimal comma
    imports refunded "$1" $((2 + $2))
}

PATH=$old:$new_path
start_node 0
for name in lookalike ordered undated null guest capital numbered thousands refunded paid cancelled unplaced; do
    imports "$name" 2 4
done
imports shared 2 2

PATH=$new_path
kill "$node"
wait "$node"
start_node 0
imports lookalike 2 0
imports null 2 0
grow 3 6
imports voided 3 0
expect_exit 0 souk cluster finalize
for name in voided cancelled; do
    imports "$name" 3 4
    imports "$name" 4 0
done
imports unplaced 3 0
[ "$(souk customer export K9 -o json | grep -o '"cancel"' | wc -l)" = 4 ] || fail "the buyer of 0.2 lacks the cancellations"
grow 4 2
grep -q '"quantity": *6' <(souk customer export k1 -o json) || fail "new rows lack their quantity"

expect_exit 0 souk customer erase NULL --yes
imports null 4 4
echo "ok - grown files bring no event twice"
