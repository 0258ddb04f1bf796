#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# timeout: 150
# A store of one node becomes a cluster with its data in place; every node takes every call;
# what does not belong is refused with a sentence that helps.
. "$(dirname "$0")/cluster.bash"
cluster_begin "$1"

node_up 1
[ "$(port 1 peer)" = null ] || fail "a store of one node has a peer port"
souk_at 1 location put berlin --name Berlin > /dev/null
souk_at 1 sku put MUG --name Mug > /dev/null
souk_at 1 stock set MUG berlin 100 > /dev/null
"$bin/soukd" --dir "$folder/node9" --port 0 --join "$(address 1)" > "$folder/node9.log" 2>&1 &&
  fail "joined through a client port"
grep -q 'cannot start.*under PEER' "$folder/node9.log" || fail "no word on why joining failed"
souk_at 1 cluster init > "$folder/init.out" 2>&1 || fail "cluster init: $(cat "$folder/init.out")"
souk_at 1 cluster init > /dev/null 2>&1 || fail "cluster init twice does harm"
node_up 2 --join "$(peer_address 1)"
mkdir -p "$folder/node3/identity.new" # in the way of the identity, not of the joining
"$bin/soukd" --dir "$folder/node3" --port 0 --peer-listen "$loopback" --join "$(peer_address 2)" > "$folder/node3.log" 2>&1 &&
  fail "an identity was written where there is no room for it"
rmdir "$folder/node3/identity.new"
cp "$folder/node3/joining" "$folder/joining"
node_up 3 --join "$(peer_address 2)"
await_settled 3 "1, 2, 3"
echo "ok - an empty folder joins through any node, learns, and votes"

[ ! -e "$folder/node3/joining" ] || fail "a nonce of joining is left"
node_kill 3
rm "$folder/node3/cluster"
mv "$folder/joining" "$folder/node3/joining"
"$bin/soukd" --dir "$folder/node3" --port 0 --peer-listen "$loopback" > "$folder/node3.log" 2>&1 && fail "a node that does not know its replicas starts"
grep -q -e '--join again' "$folder/node3.log" || fail "no next step for a joining that was not finished"
node_up 3 --join "$(peer_address 2)"
await_settled 3 "1, 2, 3"
echo "ok - a node that dies while it joins is the same one when it joins again"

[ "$(shard_ids 3 | wc -w)" = 6 ] || fail "not every shard is told of: $(shard_ids 3)"
[ "$(souk_at 3 stock get MUG berlin -o json | grep -c '"available": 100')" = 1 ] ||
  fail "the store's data is not what it was"
leader=$(leader_of 1 1)
follower=$((leader % 3 + 1))
souk_at "$follower" hold create MUG:2 --owner a -o json > "$folder/hold.json" || fail "a hold through a follower"
souk_at "$leader" stock get MUG berlin -o json | grep -q '"available": 98' || fail "the leader does not know of it"
hold=$(python -c 'import json, sys; print(json.load(open(sys.argv[1]))["hold_id"])' "$folder/hold.json")
souk_at "$follower" hold commit "$hold" > /dev/null || fail "a commit through a follower"
souk_at "$follower" hold create MUG:1000 > "$folder/short.out" 2>&1 && fail "more than there is"
grep -q INSUFFICIENT_STOCK "$folder/short.out" || fail "a shortage through a follower: $(cat "$folder/short.out")"
souk_at "$follower" customer put C-1 country=DE > /dev/null || fail "a customer through a follower"
souk_at "$((follower % 3 + 1))" customer get C-1 -o json | grep -q DE || fail "the customer elsewhere"
souk_at "$follower" rec C-1 -o json | grep -q MUG || fail "a recommendation through a follower"
souk_at "$follower" stock list -o json | grep -q MUG || fail "a list through a follower"
souk_at "$follower" stock movements MUG -o json | grep -q MUG || fail "the ledger through a follower"
printf 'sku_id,location_id,delta\nMUG,berlin,5\nNOTHING,berlin,1\nMUG,berlin,-5\n' > "$folder/rows.csv"
souk_at "$follower" stock stream "$folder/rows.csv" --source till-9 -o json > "$folder/stream.out" 2>&1 || true
grep -q '"applied": 2' "$folder/stream.out" || fail "a stream through a follower: $(cat "$folder/stream.out")"
node_answers "$follower" || fail "the follower is gone after a stream"
echo "ok - a follower answers what its leader would"

souk_at "$follower" top -o json --interval 50ms > "$folder/top.json" || fail "top through a follower"
python - "$folder/top.json" << 'END' || fail "top: $(cat "$folder/top.json")"
import json, sys
top = json.load(open(sys.argv[1]))
assert [node["answers"] for node in top["nodes"]] == [True] * 3
assert sum(node["leads"] for node in top["nodes"]) == 6
assert all(node["memory_mib"] > 0 and "log_sync_ms" in node for node in top["nodes"])
assert "ClusterService/GetNodeActivity" in [method["method"] for method in top["methods"]]
END
for node in 1 2 3; do
  souk_at "$follower" node $node -o json | grep -q '"node_id": '$node || fail "node $node through a follower"
done
souk_at "$follower" shard status 1 -o json > "$folder/shard.json" || fail "shard status through a follower"
[ "$(grep -o '"role": "follower"' "$folder/shard.json" | wc -l)" = 2 ] || fail "shard status: $(cat "$folder/shard.json")"
souk_at "$follower" shard status 77 > "$folder/no.out" 2>&1 && fail "a shard that is not there"
echo "ok - top, node and shard tell what each node does, through any of them"

verified "$follower" $(shard_ids 1)
echo "ok - the replicas of every shard agree, and say so"

souk_at 1 shard transfer 1 "$follower" > /dev/null || fail "shard transfer"
await "node $follower to lead" 20 cluster_is 1 \
  "[s['leader_node_id'] for s in c['shards'] if s['shard_id'] == 1] == [$follower]"
souk_at "$leader" stock get MUG berlin > /dev/null || fail "a read after the transfer"
souk_at 1 shard transfer 1 77 > "$folder/no.out" 2>&1 && fail "led by a node that is not there"
grep -q 'cluster status' "$folder/no.out" || fail "no next step: $(cat "$folder/no.out")"
echo "ok - leadership goes where it is told"

# Shards 1 to 4 are of SKUs: three nodes lead them, and a cart has lines on all.
for shard in 1 2 3 4; do lead $((shard % 3 + 1)) $shard; done
cart=""
for item in 1 2 3 4 5 6 7 8 9 10 11 12; do
  souk_at 1 sku put "ITEM-$item" --name Item > /dev/null
  souk_at 1 stock set "ITEM-$item" berlin 10 > /dev/null
  cart="$cart ITEM-$item:2"
done
available() { # NODE UNITS: of every item of the cart
  for item in 1 2 3 4 5 6 7 8 9 10 11 12; do
    souk_at "$1" stock get "ITEM-$item" berlin -o json | grep -q "\"available\": $2\b" || return 1
  done
}
for node in 1 2 3; do
  souk_at $node hold create $cart -o json > "$folder/hold.json" || fail "a cart over all nodes, through node $node"
  await "the cart of node $node" 5 available $((node % 3 + 1)) $((10 - 2 * node))
  hold=$(python -c 'import json, sys; print(json.load(open(sys.argv[1]))["hold_id"])' "$folder/hold.json")
  souk_at $((node % 3 + 1)) hold commit "$hold" > /dev/null || fail "a commit over all nodes"
  souk_at $node hold fulfil "$hold" > /dev/null || fail "a fulfilment over all nodes"
done
souk_at 2 hold create $cart ITEM-7:5 > "$folder/short.out" 2>&1 && fail "a cart with more than there is"
grep -q INSUFFICIENT_STOCK "$folder/short.out" || fail "a shortage elsewhere: $(cat "$folder/short.out")"
await "what the refused cart had taken to be free" 5 available 3 4
souk_at 3 stock audit > "$folder/audit.out" 2>&1 || fail "the ledger: $(cat "$folder/audit.out")"
echo "ok - a cart is held, sold and refused whole over shards that three nodes lead"

"$bin/soukd" --dir "$folder/other" --port 0 > "$folder/other.log" 2>&1 &
node_pid[8]=$!
await "another store" 20 test -s "$folder/other/ports.json"
kill "${node_pid[8]}" && wait "${node_pid[8]}" || fail "the other store did not stop"
"$bin/soukd" --dir "$folder/other" --port 0 --join "$(peer_address 1)" > "$folder/other.log" 2>&1 &&
  fail "a store of its own joined"
grep -q 'empty folder' "$folder/other.log" || fail "no word on the folder"
"$bin/soukd" --dir "$folder/node9" --port 0 --session-gap-s 77 --join "$(peer_address 1)" \
  > "$folder/node9.log" 2>&1 && fail "joined with settings that store otherwise"
grep -q session_gap_s "$folder/node9.log" || fail "no word on the setting"
"$bin/soukd" --dir "$folder/node9" --port 0 --peer-listen 10.91.0.1 --join "$(peer_address 1)" \
  > "$folder/node9.log" 2>&1 && fail "plain text beyond loopback"
grep -q loopback "$folder/node9.log" || fail "no word on loopback"
echo "ok - what does not belong is refused"

node_start 7 --join "$loopback:1"
await "node 7 to try again" 20 grep 'waiting to join.*souk cluster init' "$folder/node7.log"
kill "${node_pid[7]}"
await "node 7 to stop" 10 grep 'stopped by a signal' "$folder/node7.log"
echo "ok - a node that waits to join heeds a signal"

lead 1 1
node_stop 3
await "node 3 to be missed" 20 cluster_is 1 "'3(silent)' in c['shards'][0]['members']"
is_refused() { # WHY WORD...
  souk_at 1 "${@:2}" < /dev/null > "$folder/no.out" 2>&1 && fail "${*:2} succeeds"
  grep -q "$1" "$folder/no.out" || fail "${*:2}: no word on why: $(cat "$folder/no.out")"
}
is_refused 'hears nothing of node 3' shard transfer 1 3
echo "ok - no lead is handed to a silent node"
is_refused "address: $loopback:${node_port[3]}," node 3
is_refused 'needs it for a majority' cluster remove-node 2
echo "ok - the wrong node is not removed unasked"

readiness_is() { # NODE CODE
  python -c '
import http.client, sys
door = http.client.HTTPConnection("127.0.0.1", int(sys.argv[1]))
door.request("GET", "/health/ready")
sys.exit(door.getresponse().status != int(sys.argv[2]))' "$(port "$1" admin)" "$2"
}
readiness_is 1 200 || fail "two of three are not ready"
kill -STOP "${node_pid[2]}"
await "node 1 to know that it is alone" 30 readiness_is 1 503
is_refused 'no leader answered' status
for words in "C-1" "rank MUG --customer C-1"; do
  souk_at 1 rec $words > "$folder/rec.out" 2>&1 || true
  grep -q '^incomplete: coverage' "$folder/rec.out" || fail "rec $words at a node alone: $(cat "$folder/rec.out")"
done
cluster_is 1 "not any(n['ready'] for n in c['nodes']) and c['shards'][0]['lag'] == 0" > "$folder/alone.out" ||
  fail "a node alone tells what it cannot know: $(cat "$folder/alone.out")"
kill -CONT "${node_pid[2]}"
await "node 1 to be ready again" 30 readiness_is 1 200
node_up 3
await_settled 1 "1, 2, 3"
echo "ok - a node is ready only while it is in touch with a majority"

souk_at 1 cluster remove-node 3 > /dev/null || fail "cluster remove-node 3"
await_settled 1 "1, 2"
refuses() { souk_at "$1" location list 2>&1 | grep DRAINING; }
await "the removed node to refuse clients" 20 refuses 3
lead 2 $(shard_ids 1)
is_refused 'single copy' shard remove-replica 1 2
souk_at 1 cluster remove-node 2 --yes > /dev/null || fail "cluster remove-node 2"
souk_at 1 cluster remove-node 2 --yes > /dev/null || fail "remove-node twice does harm"
await_settled 1 "1"
node_stop 2
souk_at 1 stock set MUG berlin 200 > /dev/null || fail "a write with one node left"
! grep -q 'does without its replica' "$folder/node3.log" || fail "a removed node goes on taking leave"
echo "ok - the leader of everything is removed from two nodes, and hands all over first"

for node in 1 3; do kill "${node_pid[$node]}"; done
for node in 1 3; do wait "${node_pid[$node]}" || fail "node $node did not stop in order"; done
echo "ok - all stop in order at once"
