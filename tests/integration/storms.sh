#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# timeout: 280
# all: only
# Under writes: nodes killed at random, a leader whose clock is an hour wrong, every node
# restarted in turn.
. "$(dirname "$0")/shoppers.bash"
cluster_begin "$1"
for node in 1 2 3; do faults_begin $node; done
cluster_form

kills() {
  local node pause
  for _ in 1 2 3 4; do
    node=$((RANDOM % 3 + 1)) pause=$((RANDOM % 2)).$((RANDOM % 10))
    echo "# node $node is killed for $pause s"
    node_kill $node
    sleep $pause
    node_up $node
    rejoined $node
  done
}
for node in 2 3; do lead $node $node; done
while_shopping kills kills
judged kills 1
echo "ok - nodes are killed at random under writes"

souk_at 1 sku put HOUR --name Hour > /dev/null
souk_at 1 location put berlin --name Berlin > /dev/null
souk_at 1 stock set HOUR berlin 100 > /dev/null

# A hold of an hour, made while that node's clock is wrong, ends in an hour by the right one.
hold_is_true() { # NODE
  souk_at "$1" hold create HOUR:1 --ttl 1h -o json > "$folder/hold.json" || fail "a hold through node $1"
  python -c '
import datetime, json, sys
end = json.load(open(sys.argv[1]))["expire_time"]
end = datetime.datetime.fromisoformat(end.replace("Z", "+00:00")[:19] + "+00:00")
left = (end - datetime.datetime.now(datetime.timezone.utc)).total_seconds()
sys.exit(0 if 3300 < left < 3900 else f"an hour is {left} s")' "$folder/hold.json" || fail "the clock of node $1 counts"
  souk_at "$1" hold release "$(python -c 'import json, sys; print(json.load(open(sys.argv[1]))["hold_id"])' \
    "$folder/hold.json")" > /dev/null || fail "a release through node $1"
}
# It jumps under a leader; then the node begins a life and a term in which it never was right.
clock_is_wrong() {
  faults_set $leader $ahead 0
  hold_is_true $leader
  node_stop $leader
  node_up $leader
  rejoined $leader
  for shard in 1 2 3 4; do souk_at $leader shard transfer $shard $leader > /dev/null || fail "shard transfer"; done
  hold_is_true $leader
}
for ahead in 3600 -3600; do
  leader=$((RANDOM % 3 + 1))
  lead_stock $leader
  while_shopping "clock$ahead" clock_is_wrong
  faults_set $leader 0 0
  hold_is_true $leader
  judged "clock$ahead" $leader
  echo "ok - the leader's clock is wrong by $ahead s under writes, and nobody notices"
done

roll() {
  for node in 1 2 3; do
    node_stop $node
    node_up $node
    rejoined $node
  done
}
while_shopping roll roll
judged roll 1
echo "ok - all nodes are restarted in turn under writes"
