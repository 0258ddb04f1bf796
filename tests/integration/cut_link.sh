#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# timeout: 1200
# all: only
# releases: 0.1 0.2
# Partial partitions: a cut link is routed around, also with an earlier release at one end, and a
# node that cannot reach a leader is not ready.     cut_link.sh BUILD [CASE...]
# shellcheck source=tests/integration/shoppers.bash
. "$(dirname "$0")/shoppers.bash"
cluster_begin "$1"
# shellcheck source=tests/integration/probes.bash
. "$(dirname "$0")/probes.bash"
# shellcheck source=tests/integration/hosts.bash
. "$(dirname "$0")/hosts.bash"
build=$1
shift
curl() { $clients_in curl "$@"; }
declare -A node_bin
node_flags() {
  echo "$(listen_flags "$1") $(tls_flags "$certs" "node$1") --peer-port 7401"
  is_old "$1" || echo "--admin-listen ${node_host[$1]} --admin-port $((7410 + $1))"
}
# The probes of release 0.1 listen on loopback only.
is_old() { [ -n "${node_bin[$1]:-}" ]; }
is_ready() { is_old "$1" || probe_says "$1" /health/ready "ready 200"; }
eval "start_this_build() $(declare -f node_start | tail -n +2)"
node_start() { bin=${node_bin[$1]:-$bin} start_this_build "$@"; }

drop() { # HOST in|out MATCH...
  local nft=(ip netns exec "$net-$1" nft)
  "${nft[@]}" add table inet cut
  "${nft[@]}" add chain inet cut "$2" "{ type filter hook ${2}put priority 0; }"
  "${nft[@]}" add rule inet cut "$2" "${@:3}" drop
}
cut_1_from_2() {
  drop 2 in ip saddr 10.91.0.1
  drop 1 in ip saddr 10.91.0.2
}
heal() { for host; do ip netns exec "$net-$host" nft delete table inet cut; done; }
gauge_is() { probe_says "$1" /metrics "* souk_peers_unreachable $2 *"; } # NODE VALUE

# Eight SKUs, so that a hold of all crosses shards.
skus=(a b c d e f g h)
begin() {
  processes_end
  rm -rf "$folder"/node?
  cluster_form
  await_ready 1 2 3
  souk_at 1 location put main > /dev/null
  for sku in "${skus[@]}"; do
    souk_at 1 sku put "$sku" --name "$sku" > /dev/null
    souk_at 1 stock set "$sku" main 100000 > /dev/null
  done
}
spread_leaders() { # NODE that leads the metadata group
  lead 1 1 4
  lead 2 2 5
  lead 3 3
  lead "$1" 1000000
}
serves() { # NODE
  local sku
  for sku in "${skus[@]}"; do
    souk_at "$1" --deadline 1500ms hold create "$sku:1" || return 1
  done
  souk_at "$1" --deadline 1500ms hold create "${skus[@]/%/:1}" &&
    souk_at "$1" --deadline 1500ms stock list &&
    souk_at "$1" --deadline 1500ms call UpsertCustomer '{"customer": {"customerId": "ada"}}'
}
keeps_serving() { # NODE...
  local node
  for node; do await "node $node to serve" 15 serves "$node"; done
  for node in "$@" "$@" "$@"; do
    serves "$node" > "$folder/out" 2>&1 || fail "through node $node: $(tail -n 3 "$folder/out")"
    is_ready "$node" || fail "node $node serves, but is not ready"
  done
}
watches() { # NODE WRITER
  local sku quantity=$((200000 + RANDOM))
  $clients_in "$bin/souk" --address "$(address "$1")" stock watch "${skus[@]}" -o jsonl > "$folder/watch" 2>&1 &
  for sku in "${skus[@]}"; do await "a snapshot of $sku" 10 grep -q "\"$sku\"" "$folder/watch"; done
  for sku in "${skus[@]}"; do souk_at "$2" stock set "$sku" main $quantity > /dev/null; done
  for sku in "${skus[@]}"; do await "a change of $sku" 10 grep -q "\"$sku\".*$quantity" "$folder/watch"; done
  kill $!
}
recommends() { # NODE
  souk_at "$1" rec --placement new -o json | python -c '
import json, sys
response = json.load(sys.stdin)
print(response)
sys.exit(len(response["items"]) != 8 or response["coverage"] != 1)'
}
leaders() {
  cluster_is 3 True | python -c '
import json, sys
print([(s["leader_node_id"], s["term"]) for s in json.load(sys.stdin)["shards"]])'
}

cut_for_a_while() {
  cut_1_from_2
  keeps_serving 1 2 3
  watches 1 2
  watches 2 1
  await "the gauge of node 1" 10 gauge_is 1 1
  await "the gauge of node 2" 10 gauge_is 2 1
  gauge_is 3 0 || fail "node 3 reaches both"
  souk_at 1 status > "$folder/out" || fail "status with a cut link: $(cat "$folder/out")"
  grep -q "warning: node 2: PEER_UNREACHABLE: .* node 1 " "$folder/out" || fail "status: $(cat "$folder/out")"
  heal 1 2
  await "the link to return" 30 gauge_is 1 0
  await "the relay to end" 30 grep -q "no longer relayed" "$folder/node1.log"
}
case_relay() {
  begin
  spread_leaders 1
  before=$(leaders)
  while_shopping relay cut_for_a_while
  [ "$(leaders)" = "$before" ] || fail "leaders moved from $before to $(leaders)"
  judged relay 3
  echo "ok - both ends of a cut link serve through the third node, and no leader moves"
}

# 240 KB each.
put_wide_skus() { # NODE PREFIX COUNT, for each of six writers
  python -c '
import json, sys
attributes = [{"name": f"a{i}", "text": "x" * 4000} for i in range(60)]
print(json.dumps({"sku": {"skuId": "@", "attributes": attributes}}))' > "$folder/wide.json"
  local writers=() writer i
  for writer in 1 2 3 4 5 6; do
    for i in $(seq "$3"); do
      sed "s/@/$2$writer-$i/" "$folder/wide.json" | souk_at "$1" --deadline 30s call UpsertSku - > /dev/null
    done &
    writers+=($!)
  done
  for writer in "${writers[@]}"; do wait "$writer" || fail "a wide SKU through node $1"; done
}
case_bulk() {
  begin
  spread_leaders 1
  node_stop 2
  lead 1 1 2 3 4
  put_wide_skus 1 missed 12
  cut_1_from_2
  # Slower than the way in, so that the relay's queues fill.
  ip netns exec "$net-0" tc qdisc add dev port2 root tbf rate 100mbit burst 64kb latency 20ms ||
    echo "# no tc: the relay is not slowed"
  node_up 2
  await_settled 3 "1, 2, 3"
  put_wide_skus 2 relayed 3
  await_settled 3 "1, 2, 3"
  verified 2 1 2 3 4
  node_stop 3
  node_up 3
  keeps_serving 1 2
  node_stop 2
  ip netns exec "$net-0" tc qdisc delete dev port2 root || true
  heal 1 2
  echo "ok - a node catches up through a slow relay, which may restart"
}

case_manifest() {
  begin
  printf '%s\n' 'apiVersion: souk.dev/v1' 'kind: Cluster' 'spec:' '  replicationFactor: 1' \
    '  shards: {sku: 4, customer: 1}' '  nodes: [{name: "1"}, {name: "2"}, {name: "3"}]' > "$folder/m.yaml"
  souk_at 1 apply -f "$folder/m.yaml" --wait > "$folder/out" 2>&1 || fail "apply: $(cat "$folder/out")"
  cut_1_from_2
  keeps_serving 1 2
  watches 1 2
  watches 2 1
  for node in 1 2; do
    await "a complete recommendation through node $node" 15 recommends $node
  done
  heal 1 2
  echo "ok - with one replica of each shard, both ends read, write, watch and subscribe across the cut"
}

case_outbound() {
  begin
  lead 1 1 2 3 4 5 1000000
  drop 3 out tcp dport 7401
  await "node 3 to be unready" 20 probe_says 3 /health/ready "cut off*503"
  souk_at 1 status > "$folder/out" && fail "status exits 0"
  grep -q "error: node 3: NOT_READY: cut off" "$folder/out" || fail "status: $(cat "$folder/out")"
  keeps_serving 1 2
  heal 3
  await_ready 3
  keeps_serving 3
  echo "ok - a node that cannot connect out is not ready, and the others are"
}

case_old_end() { # RELEASE
  node_bin=([1]=$("$(dirname "$0")/../lib/released.sh" "$build" "$1")) || skip "no release $1"
  begin
  spread_leaders 2
  cut_1_from_2
  keeps_serving 1 2
  heal 1 2
  await "node 1 to connect directly" 30 gauge_is 2 0
  await "the relay to end" 30 grep -q "no longer relayed" "$folder/node2.log"
  node_kill 3
  keeps_serving 1 2
  node_bin=()
  echo "ok - a node of release $1 at one end uses the relay too, and leaves it afterwards"
}
case_old_end_1() { case_old_end 0.1; }
case_old_end_2() { case_old_end 0.2; }

case_old_relay() {
  # Node 1 creates the cluster at a level that node 3 supports, and is then upgraded.
  old=$("$(dirname "$0")/../lib/released.sh" "$build" 0.2) || skip "no release 0.2"
  node_bin=([1]=$old [3]=$old)
  begin
  node_stop 1
  node_bin=([3]=$old)
  node_up 1
  await_ready 1
  lead 2 1 2
  lead 3 3 4 5 1000000
  cut_1_from_2
  await "node 1 to be unready" 20 probe_says 1 /health/ready "cut off*503"
  keeps_serving 2 3
  heal 1 2
  await_ready 1
  node_bin=()
  echo "ok - if the third node cannot relay, the end that misses a leader is not ready"
}

[ $# -gt 0 ] || set -- relay bulk manifest outbound old_end_2 old_end_1 old_relay
for name; do
  rm -f "$folder"/node?.log
  "case_$name"
done
