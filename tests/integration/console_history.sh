#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk
# timeout: 180
# all: only
# releases: 0.2
# GetClusterHistory has the requests and changes of all nodes, and says which nodes did not report.
# shellcheck source=cluster.bash
. "$(dirname "$0")/cluster.bash"
top=$(cd "$(dirname "$0")/../.." && pwd)
cluster_begin "$1"

history_is() { # NODE JQ_CONDITION
  souk_at "$1" call GetClusterHistory '{"minutes": 5}' > "$folder/history.log" &&
    jq -e "def failed: any(.points[]?; .errorsPerSecond > 0); $2" "$folder/history.log" > /dev/null
}

expect() { # WHAT NODE JQ_CONDITION
  await "$1" 30 history_is "$2" "$3"
  echo "ok - $1"
}

node_flags() { echo --name "n$1"; }
cluster_form
souk_at 2 sku put MUG > /dev/null
souk_at 2 sku get NONE > /dev/null 2>&1 && fail "NONE exists"
expect "any node has the requests of another, without the monitoring calls" 1 \
  'failed and (.nodes | map(failed)) == [false, true, false] and all(.methods[]; .method | test("Cluster") | not)'
expect "methods have their errors and latencies" 3 \
  '.methods | map(select(.method | test("/(Upsert|Get)Sku")) | [.errorsPerSecond > 0, .p99Ms >= .p50Ms and .p50Ms > 0])
   | sort == [[false, true], [true, true]]'
expect "every node reports its memory, disk and clock" 1 \
  'all(.nodes[]; (.memoryBytes | tonumber) > 1e6 and (.diskUsedBytes | tonumber) < (.diskSizeBytes | tonumber)
   and (.clockOffsetMs // 0 | tonumber | fabs) < 1000)'
souk_at 1 call GetClusterHistory '{"minutes": 61}' 2>&1 | grep -q "1 to 60" || fail "61 minutes were accepted"

souk_at 1 shard split 1 > /dev/null || fail "souk shard split"
expect "a split is one change" 2 \
  '.changes[0] | .action == "split_shard" and .shardId == "1" and (.childShardIds | length) == 2'

node_kill 2
expect "a dead node is named, and left out of the sums" 1 \
  '.nodes[1] == {nodeId: "2", name: "n2", state: "NODE_HISTORY_STATE_NO_RESPONSE"}
   and all(.methods[]?; .method | endswith("/UpsertSku") | not)'
node_up 2
expect "a restarted node gets the changes from an older one" 2 \
  'any(.changes[]?; .action == "split_shard") and .nodes[1].state == "NODE_HISTORY_STATE_REPORTED"'
node_kill 1 2 3

if ! old=$("$top/tests/lib/released.sh" "$1" 0.2); then
  echo "ok - a node of release 0.2 # SKIP $old"
  exit 0
fi
rm -rf "${folder:?}"/node[123]
bin=$old cluster_form
node_stop 3
node_up 3
expect "nodes of release 0.2 are unsupported, not silent" 3 \
  '.nodes | map(.state[19:]) == ["UNSUPPORTED", "UNSUPPORTED", "REPORTED"]'
"$bin/souk" console --address "$(address 1)" > "$folder/url" 2> "$folder/console.log" &
console=$!
await "souk console to open on release 0.2" 30 grep -q token= "$folder/url"
kill "$console"
echo "ok - souk console opens on release 0.2"
