#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 240
# all: only
# releases: 0.2
# A bound warehouse's retries deduplicate through every stage of an upgrade from 0.2.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/cluster.bash"
old=$("$(dirname "$0")/../lib/released.sh" "$1" 0.2) || skip "release 0.2 cannot be built"
cluster_begin "$1"
new=$bin certs=$folder/certs
{
  "$new/souk" cert authority "$certs"
  "$new/souk" cert node "$certs" node --host "$loopback"
  "$new/souk" cert client "$certs" admin --role operator
  for site in north south; do "$new/souk" cert client "$certs" $site --role warehouse --location $site; done
} > /dev/null 2>&1
node_settings="--log-segment-bytes $((2 << 20)) --tls-certificate $certs/node.pem --tls-key $certs/node.key
  --tls-client-authority $certs/authority.pem"
export SOUK_TLS_AUTHORITY=$certs/authority.pem SOUK_TLS_CERTIFICATE=$certs/admin.pem SOUK_TLS_KEY=$certs/admin.key
sent=$(date -u +%FT%TZ)

as() { SOUK_TLS_CERTIFICATE=$certs/$1.pem SOUK_TLS_KEY=$certs/$1.key souk_at "${@:2}" > "$folder/as.out" 2>&1; }
deliver() { as "$1" "$2" stock adjust MUG "$1" +1 --request-id "$3" --request-time "$sent"; } # SITE NODE KEY
everywhere() { # SITE KEY...
  for key in "${@:2}"; do
    for node in 1 2 3; do deliver "$1" $node "$key" || fail "$key of $1 at node $node: $(cat "$folder/as.out")"; done
  done
}
expect() { souk_at 1 stock get MUG "$1" -o json | grep -q "\"on_hand\": $2," || fail "$1 does not have $2"; }
upgrade() {
  node_stop "$1"
  bin=$new node_up "$1"
  await_settled "$1" "1, 2, 3"
}

bin=$old
cluster_form
for site in north south; do souk_at 1 location put $site > /dev/null; done
souk_at 1 sku put MUG --name Mug > /dev/null
printf 'sku_id,location_id,delta\nMUG,north,100\n' > "$folder/north.csv"
everywhere north before
deliver south 1 before && fail "release 0.2 has key spaces"

upgrade 2
deliver north 2 mixed || fail "a delivery through a new node: $(cat "$folder/as.out")"
everywhere north before mixed
as north 2 stock stream "$folder/north.csv" --source north || fail "a stream through a new node"
bin=$new souk_at 2 stock audit > /dev/null 2>&1 || fail "the audit in a mixed cluster"
souk_at 1 stock count start north:q4 south > /dev/null
for words in "submit north:q4 MUG=1" "close north:q4"; do
  # shellcheck disable=SC2086
  as north 2 stock count $words || true
  grep -q PERMISSION_DENIED "$folder/as.out" || fail "count $words at another location: $(cat "$folder/as.out")"
done
souk_at 1 stock count close north:q4 > /dev/null
for words in "start north:1 north" "submit north:1 MUG=102" "close north:1"; do
  # shellcheck disable=SC2086
  as north 2 stock count $words || fail "count $words: $(cat "$folder/as.out")"
done
expect north 102
verified 1 1 2 3 4
echo "ok - old and new nodes apply a bound warehouse's requests alike"

upgrade 1
upgrade 3
bin=$new
souk_at 1 cluster finalize > /dev/null 2>&1 &
finalizing=$!
everywhere north during
wait $finalizing || fail "cluster finalize"
everywhere south before mixed
everywhere north before mixed during
as north 1 stock stream "$folder/north.csv" --source north || fail "a stream after the upgrade"
expect north 103
expect south 2
verified 1 1 2 3 4
echo "ok - after finalizing, retries still deduplicate and the other warehouse may use the keys"

outcome() { as "$1" 1 outcome after --sku MUG --request-time "$sent" -o json "${@:2}"; }
deliver north 1 after
{ outcome admin --warehouse north && grep -q '"applied"' "$folder/as.out"; } || fail "--warehouse: $(cat "$folder/as.out")"
{ outcome admin && grep -q 'not_applied' "$folder/as.out" && grep -q 'your own keys' "$folder/as.out"; } ||
  fail "an operator's own key: $(cat "$folder/as.out")"
! outcome south --warehouse north || fail "a warehouse asks about another's key"
echo "ok - an operator can ask about a warehouse's key"
