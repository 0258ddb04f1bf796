#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# timeout: 280
# Shoppers go on while the node that leads is killed, or all are; a node whose folder is lost is
# replaced. A history that was tampered with does not pass. A session's token holds on every node.
. "$(dirname "$0")/shoppers.bash"
cluster_begin "$1"
cluster_form

leader=$((RANDOM % 3 + 1))
kill_leader() {
  node_kill $leader
  await "the others to lead" 20 others_lead $leader
  node_up $leader
  rejoined $leader
}
lead_stock $leader
while_shopping kill kill_leader
judged kill $leader
echo "ok - the leader is killed under writes: nothing lost, nothing twice, nobody notices"

python "$(dirname "$0")/tamper.py" "$bin/souk-check" "$folder/kill.history" || fail "a false history passes"
echo "ok - that history passes no more with a lie in it"

# Without any node five attempts are soon spent; here alone a shopper asks again.
kill_all() {
  shoppers_hear USR1
  node_kill 1 2 3
  for node in 1 2 3; do node_start $node; done
  for node in 1 2 3; do await "node $node to answer" 30 node_answers $node; done
  await_settled 2 "1, 2, 3" $lag_under_load
  shoppers_hear USR2
}
while_shopping all kill_all
judged all 3
echo "ok - all are killed at once under writes, and come back with all that they acknowledged"

"$bin/sessions" "$(address 1)" "${node_pid[1]}" "$(address 2)" "${node_pid[2]}" \
  "$(address 3)" "${node_pid[3]}" > "$folder/sessions.out" || fail "a shopper was told what is no longer true"
await_settled 1 "1, 2, 3"
echo "ok - what one bought through one node is bought on every other one, also on one that was frozen"

wipe() {
  node_kill 3
  replace_node_3
}
lead_stock 3
while_shopping wiped wipe
judged wiped 4
lead_stock 4
node_kill 1
history_judged kill 4
echo "ok - a node that lost its folder is replaced, and its replacement counts"
