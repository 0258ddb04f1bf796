#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 300
# all: only
# Promotion limits are exact under concurrent clients and a leader's death; quotes cannot be
# forged; an erased customer's id leaves the disk while their redemptions stay.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=tests/integration/python.bash
. "$(dirname "$0")/python.bash"
cluster_begin "$1"
cluster_form
python_with prices.py 1 2 3

wait "${node_pid[1]}" 2> /dev/null || true
node_up 1
await_settled 1 "1, 2, 3"
verified 1 1 2 3 4
echo "ok - the node that died agrees with the others"

on_disk() { grep -rqa -e "$1" "$folder"/node{1,2,3}; }
purged() { souk_at 2 customer purge > "$folder/purge.out" 2>&1; }
await "a purge" 120 purged
on_disk canary-kept || fail "the search does not find a customer who was not erased"
! on_disk canary-erased || fail "an erased customer's id is still on disk"
echo "ok - an erased customer's id is in no file"
