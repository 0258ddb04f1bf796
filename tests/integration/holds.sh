#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 150
# A stream of carts goes on through the death of the node that it was sent to, and each cart is
# held once. With one shard down a hold over several holds nothing, and says so in time.
. "$(dirname "$0")/cluster.bash"
cluster_begin "$1"
node_settings="--http-port 0"
cluster_form
skus=24
carts=3000

souk_at 1 location put main > /dev/null
python -c 'import json, sys
for i in range(int(sys.argv[1])): print(json.dumps({"sku_id": f"h{i}", "name": f"h{i}"}))' $skus > "$folder/skus.jsonl"
souk_at 1 import catalog "$folder/skus.jsonl" > /dev/null 2>&1 || fail "import catalog"
python -c 'import json, sys
for i in range(int(sys.argv[1])): print(json.dumps({"sku_id": f"h{i}", "location_id": "main", "delta": 100000}))' $skus |
  souk_at 2 stock batch - > /dev/null 2>&1 || fail "stock batch"

# Every third cart lies on several shards.
cat > "$folder/carts.py" <<'END'
import json, sys
skus, first, last = map(int, sys.argv[1:])
for i in range(first, last):
    lines = [f"h{(i * 7 + k * 5) % skus}:{1 + i % 2}" for k in range(3 if i % 3 == 0 else 1)]
    print(json.dumps({"lines": " ".join(lines), "owner": f"cart-{i}"}), flush=True)
END
mkfifo "$folder/carts"
"$bin/souk" --address "$(addresses)" hold stream "$folder/carts" -o json > "$folder/held.json" 2> "$folder/held.err" &
streaming=$!
exec 9> "$folder/carts"
python "$folder/carts.py" $skus 0 $((carts / 2)) >&9
some_held() { souk_at 2 stock list -o json | grep -q '"held": [1-9]'; }
await "the first carts to be held" 30 some_held
node_kill 1
python "$folder/carts.py" $skus $((carts / 2)) $carts >&9
exec 9>&-
wait $streaming || { cat "$folder/held.err" >&2; fail "the stream: $(tail -c 600 "$folder/held.json")"; }
souk_at 2 stock list -o json > "$folder/levels.json" || fail "stock list"
python -c 'import json, sys
carts, held, levels = int(sys.argv[1]), *(json.load(open(name)) for name in sys.argv[2:])
assert (held["held"], held["refused"]) == (carts, 0), (held["held"], held["refused"])
assert len({answer["hold_id"] for answer in held["answers"]}) == carts
units = sum((1 + i % 2) * (3 if i % 3 == 0 else 1) for i in range(carts))
assert sum(level["held"] for level in levels["levels"]) == units, units' \
  $carts "$folder/held.json" "$folder/levels.json" || fail "carts are not held once each"
grep -q "trying again" "$folder/held.err" || fail "the stream was over before its node died"
echo "ok - a stream of carts outlives its node, and each is held once"

# Shard 2 lives on node 3 alone, which dies; the others still have their majority.
# Requests through node 1 stay undecided instead of being aborted.
node_up 1 --hold-prepare-ms 60000
await_settled 2 "1, 2, 3"
for node in 1 2; do
  souk_at 3 shard remove-replica 2 $node --yes > /dev/null || fail "shard remove-replica 2 $node"
  await "shard 2 to leave node $node" 30 cluster_is 3 "[[r['node_id'] for r in s['replicas'] if r['node_id'] == $node]
    for s in c['shards'] if s['shard_id'] == 2] == [[]]"
done
souk_at 3 stock list -o json > "$folder/before.json" || fail "stock list"
node_kill 3
others_are_led() {
  cluster_is 1 "all(s['from_leader'] and s['leader_node_id'] != 3 for s in c['shards'] if s['shard_id'] != 2)"
}
await "the other shards to have leaders" 30 others_are_led
there=() gone=() asking=()
for ((i = 0; i < skus; i++)); do
  souk_at 1 stock get "h$i" main --deadline 5s > /dev/null 2>&1 &
  asking+=($!)
done
for ((i = 0; i < skus; i++)); do
  if wait "${asking[i]}"; then there+=("h$i"); else gone+=("h$i"); fi
done
[ ${#gone[@]} -gt 0 ] && [ ${#there[@]} -gt 0 ] || fail "no shard is down: ${gone[*]}"
ranked_right() {
  souk_at 1 rec rank "${there[@]}" "${gone[@]}" unknown{1..20} -o json 2> /dev/null | python -c 'import json, sys
why = {item["sku_id"]: item.get("because", "") for item in json.load(sys.stdin)["items"]}
silent = {sku for sku in why if sku[0] == "h" and why[sku] == "its shard did not respond"}
assert silent == set(sys.argv[1:]) and any("no such SKU" in words for words in why.values()), why' "${gone[@]}"
}
await "a ranking to name the shard that is down" 10 ranked_right

# One attempt. Only the node enforces the deadline, so its response cannot lose a race with the client's timer.
responds() { # NODE METHOD REQUEST WORDS
  local response
  response=$(curl -sS --noproxy '*' --max-time 30 -H 'Connect-Timeout-Ms: 6000' --json "$3" \
    "http://$loopback:$(port "$1" http)/souk.v1.HoldService/$2") || fail "$2 got no response"
  [[ $response == *"$4"* ]] || fail "$2 $3: $response"
}
keyed() { jq -c --arg id "key-$SRANDOM" '. + {request_id: $id, request_time: (now | todate)}'; }
cart() { jq -n '{lines: [$ARGS.positional[] | {sku_id: ., quantity: 1}]}' --args "$@" | keyed; }
down() { responds 2 CreateHold "$(cart "$@")" '"unavailable"'; }
down "${there[0]}" "${there[1]}" "${gone[0]}"
down "${gone[0]}" "${there[0]}"
node_up 3
same_as_before() {
  souk_at 3 stock list -o json > "$folder/after.json" && python -c 'import json, sys
before, after = ({level["sku_id"]: level["held"] for level in json.load(open(name))["levels"]} for name in sys.argv[1:])
assert before == after, [(sku, before[sku], after[sku]) for sku in before if before[sku] != after[sku]]' \
    "$folder/before.json" "$folder/after.json"
}
await "nothing to be held" 20 same_as_before
echo "ok - case 26: a hold over several shards with one down holds nothing and is refused in time"

order=$(souk_at 1 hold create "${there[0]}" "${gone[0]}" -o json | jq -r .hold_id)
souk_at 1 hold commit "$order" > /dev/null || fail "hold commit"
"$bin/souk" --address "$(address 1)" hold watch "$order" > "$folder/watch" 2> /dev/null &
node_pid[9]=$!
await "a watch's snapshot to show the state" 10 grep 'state=committed' "$folder/watch"
node_kill 9 3
await "the other shards to have leaders" 30 others_are_led
responds 1 FulfilHold "$(keyed <<< "{\"hold_id\": \"$order\"}")" 'response from shard 2;'
said=$(souk_at 1 hold fulfil "$order" --deadline 60s 2>&1) && fail "an order was fulfilled without its shard"
[[ $said == *'whether a shard is down'* ]] || fail "a further change does not point to souk status: $said"
echo "ok - a request that waits for another shard names it"

responds 1 BatchCreateHolds "{\"requests\": [$(cart "${there[0]}" "${gone[0]}")]}" 'shard 2'
echo "ok - so does an item of a batch"
