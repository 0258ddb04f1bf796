#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 600
# all: only
# souk kafka stops and says so when Kafka has lost records, while it runs and while it does not.
# shellcheck source=cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=kafka.bash
. "$(dirname "$0")/kafka.bash"
cluster_begin "$1"
broker_begin
node_up 1
souk_at 1 location put berlin > /dev/null
kafka create dead:1 again:1 cut:1 passed:1 unread:1 skipped:1 \
  {compact,single}:1:cleanup.policy=compact:segment.ms=1:min.cleanable.dirty.ratio=0 markers:1:cleanup.policy=compact

# Each topic has the SKU of its name.
input() { document <<< "inputs: [{topic: $1, kind: stock, onMissing: create, set: {sku_id: $1, location_id: berlin}${2:+, $2}}]"; }
receipts() { seq "$2" | sed 's/.*/k\t{"delta": 1}/' | kafka produce "$1"; }
recreate() { kafka delete "$1" && await "the topic to be created again" 30 kafka create "$1:1"; }
expired() { kafka offsets "$1" | awk '{ exit $1 != $2 }'; }
expire() { kafka retain "$1" 1 && await "the records to expire" 60 expired "$1" && kafka retain "$1" -1; }
at() { souk_at 1 source list -o json | jq -e ".sources[] | select(.source_id == \"shop:$1:0\").last_sequence == $2" > /dev/null; }
# A suspended connector sees nothing of the change but its result.
suspend_after() { # TOPIC RECORDS
  input "$1"
  : > "$folder/connector.log"
  connector_start "$(address 1)"
  await "the records of $1" 60 at "$1" "$2"
  kill -STOP "${node_pid[9]}"
  sleep 1 # for its last fetch to end
}
resume_stops() { # PATTERN
  kill -CONT "${node_pid[9]}"
  await "the connector to say '$1'" 60 grep -q "$1" "$folder/connector.log"
  if wait "${node_pid[9]}"; then fail "the connector exited with 0"; fi
  stops "$1" --once
}

receipts again 3
suspend_after again 3
recreate again
receipts again 600
resume_stops "is not the one that was applied"
same "nothing of the new topic" "$(on_hand again)" 3
recreate again
printf '%b\n' 'k\t{"delta": 1}' 'k\t{"delta": 1}' commit 'k\t{"delta": 1}' commit | kafka produce again transactions
stops "applied at offset 2 is gone" --once
input again "epoch: 2, since: earliest"
same "a higher epoch" "$(counts)" '[[3,3,0,0]]'

receipts passed 3
suspend_after passed 3
receipts passed 2
expire passed
resume_stops "deleted offsets 3 to 4"

# --- Partitions of which no record was applied.
input unread
same "an empty topic" "$(counts)" '[[0,0,0,0]]'
receipts unread 2
expire unread
stops "deleted offsets 0 to 1" --once
same "--skip-deleted" "$(counts --skip-deleted) $(counts)" '[[0,0,0,0]] [[0,0,0,0]]'
receipts skipped 3
input skipped "since: $(date -u +%FT%T.%3NZ)"
same "older records" "$(counts) $(counts)" '[[0,0,0,0]] [[0,0,0,0]]'
recreate skipped
receipts skipped 5
stops "is not the one that was applied" --once

# --- Compaction of deltas.
input compact
receipts compact 1
same "a compacted topic" "$(counts)" '[[1,1,0,0]]'
receipts compact 5
receipts compact 1
compacted() { [ "$(kafka consume "$1" | wc -l)" = 2 ]; }
await "compaction" 60 compacted compact
stops "compaction may have removed offsets 1 to 4" --once
same "what is left" "$(counts --skip-deleted)" '[[2,2,0,0]]'

input single
receipts single 1
same "another compacted topic" "$(counts)" '[[1,1,0,0]]'
receipts single 2
receipts single 1
await "compaction" 60 compacted single
stops "compaction may have removed offsets 1 to 1" --once
input markers
printf '%b\n' 'a\t{"delta": 1}' commit 'b\t{"delta": 1}' commit 'c\t{"delta": 1}' commit | kafka produce markers transactions
same "transaction markers are no loss" "$(counts)" '[[3,3,0,0]]'

# --- A broker loses the end of its log, which then grows past the position.
receipts cut 2
segment=$folder/node8/log/cut-0/00000000000000000000.log
size=$(stat -c %s "$segment")
receipts cut 2
suspend_after cut 4
node_kill 8
truncate -s "$size" "$segment"
broker_start
receipts cut 5
resume_stops "is not the one that was applied"
same "nothing after the truncation" "$(on_hand cut)" 4
