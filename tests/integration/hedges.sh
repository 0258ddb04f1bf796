#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# timeout: 120
# all: only
# The node that leads all customers' histories hangs. Until another one leads, its replicas
# answer searches in its place: recommendations are as complete as before, and in time.
. "$(dirname "$0")/cluster.bash"
cluster_begin "$1"
node_flags() { echo --raft-tick-ms 300; } # another leader takes 3 s at least: time for slow machines
cluster_form

souk_at 1 location put berlin --name Berlin > /dev/null
for sku in A B C D E F; do
  souk_at 1 sku put "HEDGE-$sku" --name "$sku" > /dev/null
  souk_at 1 stock set "HEDGE-$sku" berlin 100 > /dev/null
done
for visitor in 1 2 3 4; do
  souk_at 1 events record view HEDGE-A HEDGE-B HEDGE-C --visitor "v$visitor" --session "s$visitor" > /dev/null
done

customers=5 # the shard behind the four of SKUs
lead 3 $customers
lead 1 1 2 3 4 1000000

# In less time than it takes to elect another leader.
recommended() { # COUNT: as complete, and with the neighbours' evidence, each time
  local i
  for i in $(seq "$1"); do
    souk_at 1 rec --session HEDGE-A --budget 2500ms -o json > "$folder/rec.json" || fail "a recommendation: $(cat "$folder/rec.json")"
    python - "$folder/rec.json" <<'PYTHON' || fail "recommendation $i of $1: $(cat "$folder/rec.json")"
import json, sys
answer = json.load(open(sys.argv[1]))
near = {item["sku_id"] for item in answer["items"] if any(r["kind"] == "session_neighbours" for r in item["reasons"])}
sys.exit(0 if answer["coverage"] == 1 and near >= {"HEDGE-B", "HEDGE-C"} else 1)
PYTHON
  done
}
counted() { # METRIC
  souk_at 1 node 1 -o json > "$folder/node.json" || fail "the metrics of node 1"
  python -c 'import json, sys
print(*[m["value"] for m in json.load(open(sys.argv[1]))["metrics"] if m["name"] == sys.argv[2]])' "$folder/node.json" "$1"
}

recommended 3
before=$(counted souk_read_rounds_total)
kill -STOP "${node_pid[3]}"
recommended 5

after=$(counted souk_read_rounds_total)
[ "$after" -gt "$before" ] || fail "the replicas served no follower read"
await "another node to lead the customers" 20 others_lead 3
recommended 5
kill -CONT "${node_pid[3]}"
await_settled 1 "1, 2, 3"
recommended 5
echo "ok - recommendations stay complete while the node that leads all histories hangs"
