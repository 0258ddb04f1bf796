# SPDX-License-Identifier: Apache-2.0
# Real nodes on loopback, on ports that the system chooses. Sourced by the scripts beside it:
#     cluster_begin BUILD     a temporary folder; everything ends with the script
#     node_start N [FLAG...]  starts node N; node_up also waits until it answers
#     cluster_form            nodes 1, 2, 3, all voting
#     await WHAT SECONDS COMMAND...   until the command succeeds, or the script fails
# Time never proves anything here: what is waited for is looked at.
set -eu
declare -A node_pid
declare -A node_port # for clients, once it has answered there: it comes back to it
declare -A node_host # where a node listens; $loopback when not said
declare -A node_in   # a command that runs others where the node is; none: here
clients_in=""        # the same for whoever calls nodes
node_settings=""     # flags of every node
folder=""
# Of this script alone: nobody beside it takes the port of a node that is down, or calls there.
loopback=127.$((1 + ($$ >> 16))).$(($$ >> 8 & 255)).$(($$ & 255))

python() { /usr/bin/python3 -IS "$@"; } # the standard library alone starts sooner

skip() {
  echo "probe failed: $*"
  exit 77
}

fail() {
  for log in "$folder"/*.log; do
    echo "--- $log" >&2
    grep -v 'msg="call refused"' "$log" | tail -n 15 >&2
  done
  touch "$folder/failed"
  echo "FAIL: $*; logs and histories are kept in $folder" >&2
  exit 1
}

processes_end() {
  local pid
  for pid in $(jobs -p); do kill -9 "$pid" || true; done
  wait
} 2> /dev/null

cluster_end() {
  processes_end
  if [ -e "$folder/failed" ]; then rm -rf "$folder"/node?; else rm -rf "$folder"; fi
}

cluster_begin() {
  bin=$1/bin
  folder=$(mktemp -d "${TMPDIR:-/tmp}/souk-cluster-XXXXXX")
  trap cluster_end EXIT
  if grep -qs '^SOUK_SANITIZE:[A-Z]*=.' "$1/CMakeCache.txt"; then
    # Shadow memory and quarantined blocks are resident, so bounds on resident memory do not apply.
    export SOUK_SANITIZED=1
    # souk_faults.so looks at its caller's address, so it must precede ASan's interceptors.
    export ASAN_OPTIONS=verify_asan_link_order=0:${ASAN_OPTIONS:-}
  fi
}

# Unpacks the Debian packages of missing programs. Installing would start services on public ports.
unpack_programs() { # PROGRAM...
  local tools program
  tools=$(cd "$bin/../.." && pwd)/tools/$1
  PATH=$PATH:$tools/usr/bin:$tools/usr/sbin
  for program; do
    command -v "$program" > /dev/null && continue
    (cd "$folder" && apt-get -qq download "$program") || skip "cannot download $program; run apt-get update"
    mkdir -p "$tools"
    dpkg-deb --extract "$folder/$program"_*.deb "$tools"
  done
}

await() {
  local what=$1 end=$((SECONDS + $2))
  shift 2
  until "$@" > "$folder/await.out" 2>&1; do
    [ $SECONDS -lt $end ] || { cat "$folder/await.out" >&2; fail "waited in vain: $what"; }
    sleep 0.2
  done
}

port() { # NODE client|peer|admin
  [[ $(< "$folder/node$1/ports.json") =~ \"$2\":\ ([0-9]+|null) ]] && echo "${BASH_REMATCH[1]}"
}

address() { echo "${node_host[$1]:-$loopback}:$(port "$1" client)"; }
peer_address() { echo "${node_host[$1]:-$loopback}:$(port "$1" peer)"; }
addresses() { echo "$(address 1),$(address 2),$(address 3)"; }

# As node N sees it.
souk_at() {
  local node=$1
  shift
  $clients_in "$bin/souk" --address "$(address "$node")" "$@"
}

# Node N runs with faults.c before its libraries; from then on `faults_set N CLOCK_AHEAD_S ERRNO`
# says how its clock and its syncs go wrong.
faults_begin() {
  truncate -s 4096 "$folder/faults$1"
  node_in[$1]="env LD_PRELOAD=$bin/souk_faults.so SOUK_FAULTS=$folder/faults$1"
}

faults_set() {
  python -c '
import struct, sys
with open(sys.argv[1], "r+b") as file:
    file.write(struct.pack("<qq", int(sys.argv[2]), int(sys.argv[3])))' "$folder/faults$1" "$2" "$3"
}

node_answers() {
  [ -s "$folder/node$1/ports.json" ] && souk_at "$1" location list && node_port[$1]=$(port "$1" client)
}

node_flags() { :; } # of node N, besides those of every node

node_start() {
  local node=$1 host=${node_host[$1]:-$loopback}
  shift
  rm -f "$folder/node$node/ports.json"
  ${node_in[$node]:-} "$bin/soukd" --dir "$folder/node$node" --listen "$host" --peer-listen "$host" \
    --port "${node_port[$node]:-0}" $node_settings $(node_flags "$node") "$@" >> "$folder/node$node.log" 2>&1 &
  node_pid[$node]=$!
}

node_up() { # NODE [FLAG...]
  node_start "$@"
  await "node $1 to answer" 30 node_answers "$1"
}

node_stop() { kill "${node_pid[$1]}" && wait "${node_pid[$1]}" || fail "node $1 did not stop in order"; }

node_kill() { # NODE...
  local node pids=()
  for node in "$@"; do pids+=("${node_pid[$node]}"); done
  kill -9 "${pids[@]}" || fail "node $* had ended by itself"
  wait "${pids[@]}" 2> /dev/null || true
}

# Asks GetCluster of a node: JQ-like by python, true when the expression over `c` is.
cluster_is() { # NODE EXPRESSION
  souk_at "$1" cluster status -o json > "$folder/status.json" || [ -s "$folder/status.json" ]
  python -c '
import json, sys
c = json.load(open(sys.argv[1]))
print(json.dumps(c))
sys.exit(0 if eval(sys.argv[2]) else 1)' "$folder/status.json" "$2"
}

# Every shard has exactly these nodes as voters, none is more than LAG behind, all are heard from.
settled='all(s["from_leader"] and sorted(r["node_id"] for r in s["replicas"]) == NODES
  and all(r["role"] == "voter" and r["active"] and r["lag"] <= LAG for r in s["replicas"])
  for s in c["shards"]) and len(c["shards"]) == 6' # four of SKUs, one of customers, the directory

await_settled() { # NODE "1, 2, 3" [LAG]
  local wanted=${settled//NODES/[$2]}
  await "nodes $2 to hold every shard" 40 cluster_is "$1" "${wanted//LAG/${3:-0}}"
}

leader_of() { # NODE SHARD
  souk_at "$1" cluster status -o json | python -c '
import json, sys
print([s["leader_node_id"] for s in json.load(sys.stdin)["shards"] if s["shard_id"] == int(sys.argv[1])][0])' "$2"
}

shard_ids() { # NODE
  souk_at "$1" cluster status -o json | python -c '
import json, sys
print(*[s["shard_id"] for s in json.load(sys.stdin)["shards"]])'
}

cluster_form() {
  node_up 1
  souk_at 1 cluster init > "$folder/init.out" 2>&1 || fail "cluster init: $(cat "$folder/init.out")"
  node_start 2 --join "$(peer_address 1)"
  # The second to join is node 2: numbers here and in the cluster are the same.
  await "node 2 to join" 30 test -e "$folder/node2/cluster"
  node_start 3 --join "$(peer_address 1)"
  await "node 2 to answer" 30 node_answers 2
  await "node 3 to answer" 30 node_answers 3
  await_settled 1 "1, 2, 3"
}

# Nodes n1, n2 and n3, with one replica of each data shard.
cluster_form_unreplicated() {
  node_flags() { echo --name "n$1"; }
  cluster_form
  printf '%s\n' 'apiVersion: souk.dev/v1' 'kind: Cluster' 'spec:' '  replicationFactor: 1' \
    '  shards: {sku: 4, customer: 1}' '  nodes: [{name: n1}, {name: n2}, {name: n3}]' > "$folder/manifest.yaml"
  await "the manifest" 90 souk_at 1 apply -f "$folder/manifest.yaml" --wait
}

# As its successor sees it.
others_lead() { # INSTEAD OF NODE
  cluster_is $(($1 % 3 + 1)) "all(s['from_leader'] and s['leader_node_id'] != $1 for s in c['shards'])"
}

# Asks for it each time: a node that is behind cannot take a lead yet.
leads() { # NODE SHARD...
  local node=$1 shard
  shift
  for shard in "$@"; do souk_at "$node" shard transfer "$shard" "$node" || true; done
  cluster_is "$node" "all(s['from_leader'] and s['leader_node_id'] == $node
    for s in c['shards'] if str(s['shard_id']) in '$*'.split())"
}
lead() { await "node $1 to lead shards ${*:2}" 30 leads "$@"; }
lead_stock() { lead "$1" 1 2 3 4; }

verified() { # NODE SHARD...: three replicas of each have one digest
  local node=$1 shard told
  shift
  for shard in "$@"; do
    told=$(souk_at "$node" shard verify "$shard" ${verify_flag:+"$verify_flag"} -o json 2>&1) || fail "shard verify $shard: $told"
    [ "$(grep -o '"digest": "' <<< "$told" | wc -l)" = 3 ] || fail "not three digests: $told"
  done
}
