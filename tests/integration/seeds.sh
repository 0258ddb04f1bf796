#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# timeout: 200
# Nodes with one seed list form one cluster by themselves, and the first never makes a second.
# shellcheck source=cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=probes.bash
. "$(dirname "$0")/probes.bash"
# shellcheck source=seeds.bash
. "$(dirname "$0")/seeds.bash"
cluster_begin "$1"

start 3 2 1
await_ready 1 2 3
await_whole 2 3
stock_up 3
echo "ok - three empty nodes become one cluster"

cp -r "$folder/node2" "$folder/copy"
start_copy() { "$bin/soukd" --dir "$folder/copy" --port 0 --peer-listen "$loopback" --peer-port 7599 2>&1; }
said=$(start_copy) && fail "a copy of a running node's data started"
grep -q 'is already running' <<< "$said" || fail "the copy said: $said"
souk_at 2 stock set MUG berlin 90 > /dev/null || fail "the original does not serve after its copy started"
node_kill 1 2 3
said=$(start_copy) && fail "the copy started once the original was down"
grep -q 'stale copy' <<< "$said" || fail "the copy said: $said"
echo "ok - a copy of a running node's data directory is refused, and stays so"

rm -r "$folder/node1"
ports=7600
start 1
await "node 1 to wait for the other seeds" 20 logged 1 "waiting to join.*:7602"
start 2 3
await_ready 1 2 3
await_whole 1 3
has_stock 1 90
[ "$(cat "$folder"/node?.log | grep -c 'created a cluster')" = 1 ] || fail "a second cluster was created"
echo "ok - with all addresses new and the first node's disk lost, the same cluster re-forms"
