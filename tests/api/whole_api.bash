#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# One round of the whole-API test; see README.md.
#     whole_api.bash SOUKD SOUK SEED SECONDS
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=tests/integration/cluster.bash
. "$here/../integration/cluster.bash"
seed=$3 seconds=$4
cluster_begin ""
bin=$folder/bin
mkdir "$bin"
cp "$1" "$2" "$bin"
RANDOM=$seed
nodes=(1 2 3 4)
exports="locations products catalog prices kits identifiers stock allotments lots deliveries customers events orders"

export SOUK_TEST_INVARIANTS=1
export ASAN_OPTIONS=log_path=$folder/report:detect_leaks=1:detect_stack_use_after_return=1:handle_abort=1
export UBSAN_OPTIONS=log_path=$folder/report:print_stacktrace=1
export TSAN_OPTIONS=log_path=$folder/report:ignore_noninstrumented_modules=1
# Several threads of each kind, and thresholds so low that a small shop uses them all.
node_settings="--shard-loops 3 --rpc-workers 2 --search-workers 2 --search-hand-over-postings 8 --hedge-percent 100
  --sku-shards 3 --customer-shards 2 --hash-seed $seed --log-segment-bytes 1048576 --persist-interval-ms 5000
  --stop-grace-ms 1000 --hold-ttl-default-s 8 --hold-ttl-max-s 12 --http-hosts $loopback"
for node in {1..8}; do node_port[$node]=$((7400 + 10 * node)); done
node_flags() { echo "--name n$1 --http-port $((7401 + 10 * $1)) --peer-port $((7402 + 10 * $1))"; }
address() { echo "$loopback:${node_port[$1]}"; }
all=("$(address 1)" "$(address 2)" "$(address 3)" "$(address 4)")

findings() {
  cat "$folder"/report.* 2> /dev/null || true
  grep -ahE 'runtime error:|assertion failed|status="(INTERNAL|CHECKSUM)"' "$folder"/node?.log || true
}

# A sanitizer's report explains whatever else has failed, so it comes last.
finish() {
  local code=$?
  processes_end
  findings > "$folder/findings.txt"
  if [ -s "$folder/findings.txt" ]; then
    head -n 150 "$folder/findings.txt"
    echo "FAIL: $(grep -m 1 SUMMARY "$folder/findings.txt" || head -n 1 "$folder/findings.txt")"
    code=1
  fi
  if [ "$code" = 0 ]; then rm -rf "$folder"; else echo "seed $seed: the calls, logs and data are in $folder"; fi
  exit "$code"
}
trap finish EXIT

step() { /usr/bin/python3 -B "$here/steps.py" "$@" || fail "$1"; }
must() { souk_at "$@" > "$folder/out" 2>&1 || fail "souk ${*:2}: $(tail -n 20 "$folder/out")"; }
running() { for node in "${nodes[@]}"; do kill -0 "${node_pid[$node]}" || fail "node $node has crashed"; done; }
serving() { for node; do await "node $node to serve" 120 node_answers "$node"; done; }

apply_manifest() { # NODE-TO-DRAIN PAUSED [FLAG...]
  {
    printf '%s\n' 'apiVersion: souk.dev/v1' 'kind: Cluster' 'spec:' '  replicationFactor: 3' "  paused: $2" '  nodes:'
    printf '    - {name: n%s}\n' "${nodes[@]}" | sed "s/n$1}/n$1, drain: true}/"
  } > "$folder/manifest.yaml"
  await "the manifest" 180 timeout 180 "$bin/souk" --address "${all[0]}" apply -f "$folder/manifest.yaml" "${@:3}"
}

fault_restart() { node_stop "$1" && node_start "$1" && serving "$1"; }
fault_kill() { node_kill "$1" && sleep 2 && node_start "$1" && serving "$1"; }
# While the manifest is paused, the random calls split shards and move replicas.
fault_move() { apply_manifest "$1" false && sleep 4 && apply_manifest none true; }
fault_freeze() { # two nodes, so that some shards lose their majority
  local pids=("${node_pid[$1]}" "${node_pid[$(($1 % 4 + 1))]}")
  kill -STOP "${pids[@]}" && sleep $((1 + RANDOM % 3)) && kill -CONT "${pids[@]}"
}

run_load() {
  local faults=(restart move kill freeze) count=0 end=$((SECONDS + seconds)) load fault victim
  /usr/bin/python3 -B "$here/load.py" "$folder" "$seed" "${all[@]}" &
  load=$!
  await "the load to start" 60 test -e "$folder/loading"
  while ((SECONDS < end || count < ${#faults[@]})) && kill -0 $load 2> /dev/null; do
    sleep $((3 + RANDOM % 6))
    running
    fault=${faults[(seed + count++) % ${#faults[@]}]} victim=$((1 + RANDOM % 4))
    echo "$EPOCHREALTIME $fault $victim" >> "$folder/faults.txt"
    "fault_$fault" $victim || fail "$fault of node $victim"
  done
  rm "$folder/loading"
  while kill -0 $load 2> /dev/null; do running && sleep 0.5; done
  wait $load || fail "the load"
}

save_state() { # NODE NAME
  local kind
  must "$1" stock audit
  for kind in $exports; do
    must "$1" export "$kind" "$folder/$2-$kind.jsonl"
    # Neither the rows nor a customer's links have an order.
    jq -c 'if .souk_persona then .souk_persona |= sort else . end' "$folder/$2-$kind.jsonl" | sort >> "$folder/$2.state"
  done
  jq -csf "$here/order_sums.jq" "$folder/$2-orders.jsonl" > "$folder/$2.orders"
}

same() { # state|orders NODE NAME
  save_state "$2" "$3"
  diff "$folder/loaded.$1" "$folder/$3.$1" > "$folder/out" || fail "the $3 $1 changed: $(head -n 6 "$folder/out")"
}

node_start 1
serving 1
step create "${all[0]}"
must 1 cluster init
for joiner in 2 3 4; do
  node_start $joiner --join "$(peer_address 1)"
  serving $joiner
done
apply_manifest none false --wait
apply_manifest none true
must 1 backup journal "$folder/vault" --once
must 1 backup fetch "$folder/vault" "$folder/first-backup"
must 1 backup archive "$folder/archived" --once
"$bin/souk" --address "$(IFS=, && echo "${all[*]}")" backup archive "$folder/archived" --interval 2s 2> "$folder/archiver.log" &
archiver=$!

run_load
apply_manifest none false --wait
step await_expiry "${all[0]}"
step compare_replicas "${all[0]}"
step await_idle_memory "${all[@]}"
save_state 2 loaded
must 3 backup journal "$folder/vault" --once
must 4 backup create "$folder/last-backup"
kill $archiver || fail "the archiver has ended"
must 2 backup archive "$folder/archived" --once
! grep warning "$folder/archiver.log" "$folder/out" || fail "the archive has a gap"
must 2 backup fetch "$folder/archived" "$folder/last-cut" --until now

node_kill 1 2
node_stop 3
node_stop 4
for each in "${nodes[@]}"; do node_start "$each"; done
serving "${nodes[@]}"
step compare_replicas "${all[0]}"
same state 3 restarted
step end_orders "${all[3]}"
must 1 stock audit
for each in "${nodes[@]}"; do node_stop "$each"; done

node_start 5 --restore "$folder/last-backup"
node_start 6 --restore "$folder/first-backup"
node_start 7
node_start 8 --restore "$folder/last-cut"
serving 5 6 7 8
must 8 backup forget-journal
same state 8 archived
node_stop 8
must 5 backup forget-journal
same state 5 restored
must 6 backup replay "$folder/vault"
same orders 6 replayed
# Odd seeds send numbers up to 2^64 and blank names, which files cannot have.
if ((seed % 2 == 0)); then
  for each in ${exports% orders}; do
    [ ! -s "$folder/loaded-$each.jsonl" ] || must 7 import "$each" "$folder/loaded-$each.jsonl"
  done
  # An order needs its SKUs, and the catalogue's export has no deleted ones.
  jq -r .sku_id "$folder/loaded-orders.jsonl" | sort -u | while IFS= read -r each; do
    souk_at 7 sku get "$each" > /dev/null 2>&1 || must 7 sku put "$each"
  done
  must 7 import orders "$folder/loaded-orders.jsonl" --stock-included
  same orders 7 imported
fi
step end_orders "$(address 5)" "$(address 6)" "$(address 7)"
for each in 5 6 7; do node_stop $each; done
