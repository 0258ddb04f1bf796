#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# timeout: 120
# all: only
# The leader stands still for ten seconds with its connections open. Its shoppers go elsewhere
# within their deadline, and when it wakes it does nothing on the strength of its old term.
. "$(dirname "$0")/shoppers.bash"
cluster_begin "$1"
cluster_form
leader=$((RANDOM % 3 + 1))
next=$((leader % 3 + 1))
others="${node_pid[$next]} ${node_pid[$((next % 3 + 1))]}"

freeze_leader() {
  kill -STOP "${node_pid[$leader]}"
  sleep 9.5
  shoppers_hear HUP # calls wait for it as it wakes
  sleep 0.5
  kill -CONT "${node_pid[$leader]}"
  rejoined $leader
}
lead_stock $leader
while_shopping freeze freeze_leader
judged freeze $leader
echo "ok - the leader is frozen for ten seconds under writes, and nobody notices"

# It wakes with calls waiting, and with nobody awake whom it could ask.
level="SHOP-freeze-0 shop"
lead_stock $leader
kill -STOP "${node_pid[$leader]}"
souk_at $next stock set $level 5000 > /dev/null || fail "a write without the leader"
kill -STOP $others
souk_at $leader --deadline 2s stock get $level > "$folder/read.log" 2>&1 &
reading=$!
souk_at $leader --deadline 2s stock set $level 7000 > "$folder/write.log" 2>&1 &
writing=$!
sleep 0.3
kill -CONT "${node_pid[$leader]}"
wait $reading && fail "a read from a leader that was replaced"
wait $writing && fail "a write is acknowledged by a leader that was replaced"
for call in read write; do grep -qE "UNAVAILABLE|DEADLINE_EXCEEDED|QUORUM_LOST|OUTCOME_UNKNOWN" "$folder/$call.log" || fail "the $call"; done
kill -CONT $others
await_settled $leader "1, 2, 3"
# The write that got no answer may have been handed on.
souk_at $leader stock get $level -o json | grep -q '"on_hand": [57]000' || fail "the new leader's write is lost"
verified $leader 1 2 3 4
echo "ok - case 50: a leader that wakes acknowledges no write and answers no stale read"

# As one is that walks a large state: slower than a leader may be with a call.
lead $leader 1
kill -STOP "${node_pid[$next]}"
(sleep 2.5 && kill -CONT "${node_pid[$next]}") &
verified $leader 1
echo "ok - replicas agree though one of them is slow to say so"
