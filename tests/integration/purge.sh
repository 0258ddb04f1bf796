#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# timeout: 240
# all: only
# ci: always
# Customers are canaries: every file of three nodes is searched for them, before and after purges.
# shellcheck source=cluster.bash
. "$(dirname "$0")/cluster.bash"
cluster_begin "$1"
node_settings="--flush-interval-ms 100 --log-segment-bytes 1048576"
customer_shard=5

found() { python "$(dirname "$0")/canary.py" "$@"; } # NAME DIRECTORY...
absent() { local where && where=$(found "$@") && [ -z "$where" ]; }
expect_absent() { absent "$@" || fail "$1 is still in $(found "$@")"; }
expect_in() { found "$2" "$folder/node$3" | grep -q "$1" || fail "no $1 of $2 on node $3"; }
quietly() { souk_at 1 "$@" > "$folder/out" 2>&1 || fail "souk $*: $(cat "$folder/out")"; }
erase() { quietly customer erase "canary-$1-id" --yes; }

cluster_form
for name in ann bob carl dora eve; do
  quietly call UpsertCustomer "{\"customer\": {\"customerId\": \"canary-$name-id\"}}"
  quietly call RecordEvents "{\"events\": [{\"eventId\": \"e1\", \"customerId\": \"canary-$name-id\",
    \"kind\": \"EVENT_KIND_SEARCH\", \"detail\": \"canary-$name-query $(printf 'ab%.0s' {1..100})\"}]}"
done
expect_in 'segment raw' ann 1
quietly customer purge --timeout 60s
for node in 1 2 3; do
  expect_in 'sst lz4 id' ann $node
  expect_in 'sst lz4 query' ann $node
done
echo "ok - the search finds profiles and events in the log and in compressed table files"

# More than a segment, so that one with ann in it becomes a spare.
quietly call UpsertCustomer '{"customer": {"customerId": "canary-ann-id"}}'
python -c '
import json
event = {"visitorId": "v", "kind": "EVENT_KIND_SEARCH", "detail": "x" * 256}
for batch in range(5):
    print(json.dumps({"events": [{**event, "eventId": f"{batch}-{i}"} for i in range(1000)]}))
' | quietly call StreamEvents
erase ann
quietly customer purge --timeout 60s
expect_absent ann "$folder"/node*
for node in 1 2 3; do expect_in 'sst lz4 id' bob $node; done
echo "ok - after a purge no file of any node holds the erased customer"

node_stop 3
erase bob
souk_at 1 customer purge --timeout 1s > "$folder/out" 2>&1 && fail "purged without node 3"
grep -q '^3 .*to respond' "$folder/out" || fail "$(cat "$folder/out")"
node_up 3 --erase-purge-s 2
await "every node to purge bob" 60 absent bob "$folder"/node{1,2,3}
echo "ok - a purge names a node that is down, which purges when it returns"

erase carl
await "node 3 to purge carl by itself" 60 absent carl "$folder/node3"
echo "ok - a node purges by itself after an erasure"

expect_in 'sst lz4 id' dora 3
quietly shard remove-replica $customer_shard 3 --yes
await "node 3 to purge its removed replica" 60 absent dora "$folder/node3"
quietly customer purge --timeout 60s
expect_absent carl "$folder"/node*
echo "ok - a removed replica leaves no customer behind"

erase eve
quietly shard split $customer_shard
quietly customer purge --timeout 60s
expect_absent eve "$folder"/node*
echo "ok - a purge covers an erasure from before a split"

node_kill 1 2 3
for node in 1 2 3; do node_start $node; done
await "node 1 to answer" 60 node_answers 1
await "dora after a crash" 60 souk_at 1 customer get canary-dora-id
echo "ok - purged nodes restart with the remaining customers"
