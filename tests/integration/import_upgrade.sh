#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# timeout: 900
# all: only
# releases: 0.1
# Files that release 0.1 imported or streamed are still known as such, the rows that it rejected
# come in once, and what needs feature level 2 waits for it without being lost.
set -eu
old=$("$(dirname "$0")/../lib/released.sh" "$1") || { code=$?; echo "$old"; exit "$code"; }
# shellcheck source=tests/demo/demo_lib.bash
. "$(dirname "$0")/../demo/demo_lib.bash"
new_path=$PATH

counted() # EXIT "APPLIED DUPLICATES REJECTED" KIND
{
    expect_exit "$1" souk import "$3" "$work/$3.csv" -o json
    local seen
    seen="$(field applied < "$work/out") $(field duplicates < "$work/out") $(field rejected < "$work/out")"
    [ "$seen" = "$2" ] || fail "$3: applied, duplicates and rejected are $seen, not $2"
}

restart()
{
    kill "$node"
    wait "$node"
    start_node 0
}

printf 'location_id\nhall\n' > "$work/locations.csv"
printf '%s\n' sku_id,name,price,currency,hue A,a,1,EUR,red 'B/1,b,2,EUR,' C,c,3,eur, D,d,4,EUR, > "$work/catalog.csv"
printf '%s\r\n' sku_id,location_id,on_hand D,hall,7.0 '' A,hall,5 > "$work/stock.csv"
printf '%s\n' kind,sku_id,customer_id,event_id,time,detail \
    'view,A,k,,2025-01-01T00:00:00Z,' 'view,A,k,,2025-01-01T01:00:00+01:00,' \
    'view,A,k@shop,,2025-01-01T00:00:00Z,' 'view,A,k,,2025-01-02,5" nail' \
    'purchase,A,k,o1,2025-01-03,' 'purchase,D,k,o1,2025-01-03,' \
    'view,D,k,,2025-01-04,' > "$work/events.csv"
printf '%s\n' sku_id,location_id,delta,reference A,hall,1,x 'A,hall,1,2" pipe' ,,, A,hall,1,x, \
    A,hall,1,x > "$work/moves.csv"
printf '%s\n' InvoiceNo,StockCode,Description,Quantity,InvoiceDate,UnitPrice,CustomerID,Country \
    '1,23444,Carriage,1,2011-01-01 08:00:00,15,7,UK' '1,10002,Globe,1,2011-01-01 08:00:00,1,7,UK' \
    > "$work/online-retail.csv"

PATH=$old:$new_path
start_node 0
counted 0 "1 0 0" locations
counted 1 "2 0 2" catalog
counted 1 "1 0 1" stock
counted 1 "3 1 3" events
counted 0 "2 0 0" online-retail
expect_exit 1 souk stock stream "$work/moves.csv" --source wms

PATH=$new_path
counted 1 "1 2 1" catalog # the new client and the old node
restart
counted 0 "0 1 0" locations
counted 1 "0 3 1" catalog
grep -q 'souk cluster finalize' "$work/last.err" || fail "a wide id has no next step"
counted 0 "1 1 0" stock
counted 1 "2 4 1" events
counted 0 "0 1 0" online-retail
echo A,hall,1,x >> "$work/moves.csv"
expect_exit 0 souk stock stream "$work/moves.csv" --source wms -o json
[ "$(field sent < "$work/out")" = 1 ] || fail "the stream did not resume: $(cat "$work/out")"
for command in 'sku put B/1' 'customer put k@shop' 'events record view B/1 --customer k' 'export customers -'; do
    # shellcheck disable=SC2086
    expect_exit 1 souk $command
    grep -q 'finalize' "$work/last.err" || fail "souk $command does not wait for the upgrade"
done

PATH=$old:$new_path
restart
expect_exit 0 souk stock get A hall -o json
[ "$(field on_hand < "$work/out")" = 8 ] || fail "after a rollback: $(cat "$work/out")"

PATH=$new_path
restart
expect_exit 0 souk cluster finalize
counted 0 "1 3 0" catalog
counted 0 "1 6 0" events
counted 0 "0 7 0" events
[ "$(souk status -o json | field events)" = 8 ] || fail "not 8 events: $(souk status -o json)"
