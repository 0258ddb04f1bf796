#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk
# timeout: 180
# all: only
# A node comes back from an old copy of its disk, under the leaders to which it acknowledged later entries.
# shellcheck source=cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=probes.bash
. "$(dirname "$0")/probes.bash"
cluster_begin "$1"
node_settings="--log-segment-bytes $((2 << 20))"
cluster_form
souk_at 1 location put main > /dev/null
node_stop 3
cp -a "$folder/node3" "$folder/snapshot"
node_up 3
lead 1 1 2 3 4 5 1000000
for sku in S{1..12}; do souk_at 1 sku put "$sku" && souk_at 1 stock set "$sku" main 7; done > /dev/null
await_settled 1 "1, 2, 3"
node_kill 3
rm -r "$folder/node3"
mv "$folder/snapshot" "$folder/node3"
node_up 3
await_ready 3
await "can-stop" 20 souk_at 1 cluster can-stop 2
verified 1 1 2 3 4 5 1000000
probe 1 /metrics | grep -q 'souk_raft_followers_regressed_total [1-9]' || fail "the leader did not count it"
node_stop 2
for sku in S{1..12}; do souk_at 3 hold create "$sku:7" > /dev/null || fail "no majority for $sku"; done
echo "ok - a node from an old disk snapshot is repaired, and makes a majority again"
