#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 300
# all: only
# An experiment's variants and its report are the same on every node, and after a split, a restart,
# a restore and a change to the rest of the document.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=tests/integration/python.bash
. "$(dirname "$0")/python.bash"
cluster_begin "$1"
export SOUK_FOLDER=$folder
step() { SOUK_STEP=$1 python_with experiments.py "${@:2}"; }
healthy() { souk_at "$1" status > /dev/null 2>&1; }
settled() { for node in 1 2 3; do await "node $node to be healthy" 60 healthy "$node"; done; }

cluster_form
step begin 3
step unchanged 1 2
for shard in 5 6; do
  souk_at 1 shard split "$shard" > "$folder/split.out" 2>&1 || fail "split: $(cat "$folder/split.out")"
  settled
done
step unchanged 3
node_kill 1 2 3
for node in 1 2 3; do node_start "$node"; done
for node in 1 2 3; do await "node $node to answer" 60 node_answers "$node"; done
settled
step unchanged 2
souk_at 1 backup create "$folder/backup" > /dev/null 2>&1 || fail "backup create"
node_up 4 --restore "$folder/backup"
step unchanged 4
step end 4
