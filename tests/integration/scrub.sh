#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk
# timeout: 180
# all: only
# A damaged table file or log segment is found, on demand and in the background; the remedy works.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/cluster.bash"
cluster_begin "$1"
node_settings="--log-segment-bytes $((1 << 20)) --admin-listen $loopback"
node_flags() { echo "--name n$1"; }

unhealthy() { # WORDS COMMAND...
  local words=$1 code=0
  shift
  "$@" > "$folder/unhealthy.out" 2>&1 || code=$?
  { [ $code = 3 ] && grep -q "$words" "$folder/unhealthy.out"; } || fail "$* ended with $code: $(< "$folder/unhealthy.out")"
}
gauge() { curl -s "http://$loopback:$(port "$1" admin)/metrics" | sed -n "s/^$2 //p"; }
flip() { # FILE OFFSET; twice restores it
  python -c '
import sys
with open(sys.argv[1], "r+b") as file:
    file.seek(int(sys.argv[2]))
    byte = file.read(1)[0]
    file.seek(-1, 1)
    file.write(bytes([byte ^ 1]))' "$@"
}
import_skus() { # NODE PREFIX
  python -c '
import random, sys
print("sku_id,name")
for n in range(8000):
    print(f"{sys.argv[1]}{n},{random.Random(n).randbytes(100).hex()}")' "$2" > "$folder/$2.csv"
  souk_at "$1" import catalog "$folder/$2.csv" > /dev/null 2>&1 || fail "import"
}
largest_table() { find "$folder/node$1/state" -maxdepth 1 -name '*.sst' -printf '%s %p\n' | sort -n | tail -n 1 | cut -d ' ' -f 2; }

cluster_form
import_skus 1 A
node_stop 3
node_up 3 --scrub-interval-s 0
await_settled 1 "1, 2, 3"
verified 1 1
table=$(largest_table 3)
flip "$table" 100000
unhealthy "n3.*${table##*/}" souk_at 1 shard verify 1
unhealthy "error: node n3: STORAGE_DAMAGED.*${table##*/}.*empty" souk_at 2 status
unhealthy "${table##*/}" souk_at 2 cluster scrub --status
[ "$(gauge 3 souk_scrub_damaged_files) $(gauge 2 souk_scrub_damaged_files)" = "1 0" ] || fail "the metric"
unhealthy "only 1 of 3 voters" souk_at 2 cluster can-stop n1
souk_at 2 cluster can-stop n3 > /dev/null || fail "the damaged node must be allowed to stop"
echo "ok - shard verify, status, can-stop and a metric report a damaged table file"

node_kill 3
unhealthy "NO_RESPONSE" souk_at 1 cluster scrub
rm -r "$folder/node3"
node_up 3 --join "$(peer_address 1)"
await "the node to be replaced" 90 souk_at 1 status
await_settled 1 "1, 2, 4"
await "a clean scrub" 30 souk_at 1 cluster scrub
verified 1 1 2 3 4
echo "ok - the remedy repairs it"
node_kill 1 2 3

node_up 4
import_skus 4 A
node_stop 4
node_up 4 --scrub-interval-s 1 --persist-interval-ms 600000
import_skus 4 B
await "a background scrub" 30 test -e "$folder/node4/scrub"
(($(gauge 4 souk_scrub_last_completed_timestamp_seconds) > $(date +%s) - 60)) || fail "the time of the last scrub"
segments=("$folder"/node4/log/*.segment)
((${#segments[@]} > 1)) || fail "no closed segment"
for file in "${segments[@]: -2}" "$folder/node4/state/$(< "$folder/node4/state/CURRENT")"; do
  flip "$file" 70
  await "damage in $file" 30 cluster_is 4 "[k for k in c['conditions'] if '${file##*/}' in k['message']]"
  flip "$file" 70
  await "a clean pass to end the warning" 30 souk_at 4 status
done
echo "ok - a background scrub finds damage in a closed segment, the open one and the manifest"

node_stop 4
node_up 4 --scrub-interval-s 0 --scrub-bytes-per-s 65536
scrubbing() {
  souk_at 4 cluster scrub --status -o json |
    jq -e '.nodes[0] | .running and .read_bytes > 0 and .read_bytes < .total_bytes'
}
souk_at 4 shard verify 1 > "$folder/verify.out" 2>&1 &
verifying=$!
await "verify to show progress" 20 grep -q 'still being scrubbed' "$folder/verify.out"
scrubbing > /dev/null || fail "no progress: $(souk_at 4 cluster scrub --status)"
node_stop 4
code=0
wait $verifying || code=$?
[ $code = 3 ] || fail "verify ended with $code without a whole scrub: $(< "$folder/verify.out")"
echo "ok - the rate is limited, verify waits with progress, and fails if the node stops meanwhile"

node_up 4 --scrub-interval-s 0
souk_at 4 shard verify 1 --no-scrub -o json | jq -e '.replicas[0].scrubbed == false' > /dev/null || fail "--no-scrub"
souk_at 4 cluster scrub --status -o json | jq -e '.nodes[0] | (.running | not) and .read_bytes == 0' > /dev/null ||
  fail "--no-scrub started a scrub"
souk_at 4 shard verify 1 -o json | jq -e '.replicas[0].scrubbed' > /dev/null || fail "a whole scrub"
echo "ok - verify says whether it checked the files"
