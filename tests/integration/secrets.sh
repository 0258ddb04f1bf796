#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 120
# What callers can learn forges no quote; tokens across rotations, nodes and restarts.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=tests/integration/python.bash
. "$(dirname "$0")/python.bash"
cluster_begin "$1"
cluster_form
python_with secret_cases.py 1 2 3

token=$(souk_at 1 price quote S0 --for-hold -o json | jq -r .quote_token)
souk_at 1 customer put ada club=gold > /dev/null
node_stop 2
[ "$(souk_at 1 cluster rotate-secret -o json | jq '.confirmed_node_ids | length')" = 2 ] ||
  fail "a rotation with a node down"
fresh=$(souk_at 1 price quote S0 --for-hold -o json | jq -r .quote_token)
node_up 2
await_settled 1 "1, 2, 3"
{ souk_at 2 hold create S0 --quote "$token" 2>&1 || true; } | grep -q QUOTE_EXPIRED ||
  fail "the node that was down accepts a quote of the old secret"
souk_at 2 hold create S0 --quote "$fresh" > /dev/null || fail "the node that was down lacks the new secret"
echo "ok - a node that was down learns the new secret"

sent=$(date -u +%FT%TZ)
keyed() { souk_at "$1" hold create S0 --quote "$2" --request-id "$3" --request-time "$sent" -o json 2>&1; }
made=$(keyed 1 "$fresh" before | jq -r .hold_id)
souk_at 1 backup create "$folder/backup" > /dev/null
node_up 4 --restore "$folder/backup"
souk_at 4 customer get ada | grep -q gold || fail "the restored store has another pseudonym key"
{ keyed 4 "$fresh" after || true; } | grep -q BAD_TOKEN ||
  fail "the restored store accepts a quote of the old cluster"
echo "ok - a restore keeps the pseudonym key and replaces the token secret"

[ "$(keyed 4 "$fresh" before | jq -r .hold_id)" = "$made" ] || fail "a retry across the restore lacks its hold"
keyed 4 "$(souk_at 4 price quote S0 --for-hold -o json | jq -r .quote_token)" after > /dev/null ||
  fail "an old quote used up its idempotency key"
echo "ok - a retry with a quote from before the restore gets its hold"
