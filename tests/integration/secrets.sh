#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 120
# parallel: yes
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

souk_at 1 backup create "$folder/backup" > /dev/null
node_up 4 --restore "$folder/backup"
souk_at 4 customer get ada | grep -q gold || fail "the restored store has another pseudonym key"
{ souk_at 4 hold create S0 --quote "$fresh" 2>&1 || true; } | grep -q BAD_TOKEN ||
  fail "the restored store accepts a quote of the old cluster"
echo "ok - a restore keeps the pseudonym key and replaces the token secret"
