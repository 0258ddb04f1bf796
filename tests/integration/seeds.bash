# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
# Nodes as an orchestrator starts them: the same flags but for the name, and nodes 1 to 3 as seeds.
# Sourced after cluster.bash and probes.bash. Adding to `ports` gives every node a new address.
ports=7500
seeds() { echo "$loopback:$((ports + 1)),$loopback:$((ports + 2)),$loopback:$((ports + 3))"; }
node_flags() {
  echo "--name n$1 --zone z$(($1 % 3)) --join $(seeds) --peer-port $((ports + $1))"
  echo "--admin-listen $loopback --admin-port $((7410 + $1))"
}

start() { # NODE...
  local node
  for node; do node_start "$node"; done
}
stop() { # NODE...
  local node
  for node; do kill "${node_pid[$node]}"; done
  for node; do wait "${node_pid[$node]}" || fail "node $node did not stop in order"; done
}
logged() { grep -q "$2" "$folder/node$1.log"; } # NODE PATTERN

# The cluster has this many nodes, and each votes in every shard.
await_whole() { # NODE COUNT
  await "$2 nodes to hold every shard" 60 cluster_is "$1" "len(c['nodes']) == $2 and all(s['from_leader']
    and sorted(r['node_id'] for r in s['replicas']) == sorted(n['node_id'] for n in c['nodes'])
    and all(r['role'] == 'voter' and r['active'] for r in s['replicas']) for s in c['shards'])"
}

stock_up() { # NODE
  souk_at "$1" location put berlin > /dev/null
  souk_at "$1" sku put MUG --name Mug > /dev/null
  souk_at "$1" stock set MUG berlin 100 > /dev/null
}
has_stock() { # NODE UNITS
  souk_at "$1" stock get MUG berlin -o json | grep -q "\"available\": $2\b" || fail "node $1 lacks the $2 mugs"
}
