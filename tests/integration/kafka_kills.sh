#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 900
# all: only
# While records flow in and changes flow out, the connector, each node and the broker are killed, and a shard is
# split. Every record takes effect once, and no dead letter or change is lost.
# shellcheck source=cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=kafka.bash
. "$(dirname "$0")/kafka.bash"
cluster_begin "$1"
broker_begin
cluster_form
readonly SKUS=10 ROUND=4000
rounds=0

souk_at 1 location put berlin > /dev/null
for sku in $(seq 0 $((SKUS - 1))); do souk_at 1 sku put "S$sku" > /dev/null; done
kafka create stock:3 events:2 dead:1 levels:2
document << EOF
inputs:
  - {topic: stock, kind: stock}
  - {topic: events, kind: events}
outputs:
  - {topic: levels, kind: stock, changesOnly: true}
EOF
connector_start "$(addresses)"
await "the output" 60 grep -q 'publishing changes' "$folder/connector.log"

# Each 50th update is of a SKU that does not exist.
produce() {
  seq $((rounds * ROUND)) $((++rounds * ROUND - 1)) > "$folder/numbers"
  awk '{ printf "%d\t{\"visitor_id\": \"v%d\", \"kind\": \"view\", \"sku_id\": \"S1\"}\n", $1, $1 % 97 }' "$folder/numbers" |
    kafka produce events &
  local events=$!
  awk -v skus=$SKUS '{
    sku = $1 % 50 == 0 ? "NONE" : "S" $1 % skus
    printf "%s\t{\"sku_id\": \"%s\", \"location_id\": \"berlin\", \"delta\": 1, \"reference\": \"%d\"}\n", sku, sku, $1
    if (NR % 1000 == 0) print "commit"
  }' "$folder/numbers" | kafka produce stock transactions
  wait $events
}
kill_connector() {
  node_kill 9
  connector_start "$(addresses)"
}

for pause in 0 0.05 0.1 0.2 0.4; do
  produce
  kill_connector
  sleep $pause
  kill_connector
done
for node in 1 2 3; do
  produce
  node_kill $node
  produce
  node_up $node
  await_settled $node "1, 2, 3" 100000
done
produce
node_kill 8
souk_at 1 stock adjust S0 berlin +1 --reason found --reference meanwhile > /dev/null
kill_connector
broker_start
produce
souk_at 1 shard split 1 > /dev/null 2>&1 || fail "the split"
produce
node_kill 8
broker_start
produce

total=$((rounds * ROUND))
stock_is() { [ "$(souk_at 1 stock list -o json | jq '[.levels[].on_hand] | add')" = "$1" ]; }
events_are() { [ "$(souk_at 1 export events - 2> /dev/null | tail -n +2 | wc -l)" = "$1" ]; }
references() { [ "$(values "$1" | jq -r .reference | sort -u | wc -l)" = "$2" ]; }
await "every update once" 180 stock_is $((total - total / 50 + 1))
await "every event once" 120 events_are $total
await "every dead letter" 60 references dead $((total / 50))
await "every change" 120 references levels $((total - total / 50 + 1))
node_stop 9
stock_is $((total - total / 50 + 1)) || fail "updates were applied twice"
events_are $total || fail "events were stored twice"
