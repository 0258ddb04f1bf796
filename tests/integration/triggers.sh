#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 300
# all: only
# Triggers and segments on three nodes, across splits, a killed leader and a restart of all.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=tests/integration/python.bash
. "$(dirname "$0")/python.bash"
cluster_begin "$1"
export SOUK_FOLDER=$folder
cluster_form

SOUK_STEP=begin python_with triggers.py 1 2 3
"$bin/souk" --address "$(addresses)" trigger watch --limit 1200 -o jsonl > "$folder/cli.jsonl" 2> "$folder/cli.err" &
watching=$!
await "the command to print" 60 test -s "$folder/cli.jsonl"
SOUK_STEP=faults python_with triggers.py 1 2 3
wait "${node_pid[1]}" 2> /dev/null || true
node_stop 2
node_kill 3
for node in 1 2 3; do node_start "$node"; done
for node in 1 2 3; do await "node $node to answer" 60 node_answers "$node"; done
SOUK_STEP=restarted python_with triggers.py 1 2 3
wait "$watching" || fail "souk trigger watch: $(cat "$folder/cli.err")"
[ "$(sort -u "$folder/cli.jsonl" | wc -l)" = 1200 ] || fail "souk trigger watch repeated triggers"
echo "ok - the command follows a restart of every node"
token=""
: > "$folder/paged"
until [ "$(wc -l < "$folder/paged")" -ge 1200 ]; do
  souk_at 1 trigger watch ${token:+--token "$token"} --limit 5 -o jsonl >> "$folder/paged" 2> "$folder/paged.err" ||
    fail "souk trigger watch --limit: $(cat "$folder/paged.err")"
  token=$(sed -n 's/^go on from here with: .* --token \([^ ]*\).*/\1/p' "$folder/paged.err")
  { [ -n "$token" ] && [ -z "$(sort "$folder/paged" | uniq -d)" ]; } || fail "--limit makes no progress"
done
echo "ok - the command that --limit prints makes progress"
for shard in $(shard_ids 1); do
  await "replicas of shard $shard to agree" 30 souk_at 1 shard verify "$shard"
done
echo "ok - replicas agree"
