#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# timeout: 200
# Commands take a node's name, and messages give it. A preview lists splits.
# shellcheck source=cluster.bash
. "$(dirname "$0")/cluster.bash"
cluster_begin "$1"
names=('' oslo rome 2nd)
node_flags() { echo "--name ${names[$1]}"; }

says() { # PATTERN COMMAND...
  local pattern=$1 said
  shift
  said=$(souk_at 1 "$@" 2>&1 < /dev/null) || true
  grep -qE -e "$pattern" <<< "$said" || fail "souk $*: $said"
}
logged() { grep -qE "$2" "$folder/node$1.log"; } # NODE PATTERN
manifest() { # SETTING
  echo "{apiVersion: souk.dev/v1, kind: Cluster, spec: {$1, nodes: [{name: oslo}, {name: rome}, {name: 2nd}]}}" \
    > "$folder/cluster.yaml"
}

cluster_form
says '^node_id +3$' node 2nd
says '^node_name +rome$' node 2
says "no node is named 'paris'" node paris
says '^ *rome +[0-9]+ (leader|follower)' shard status 1
says '"node_id": 2' shard status 1 -o json
says '"node_name": "rome"' shard status 1 -o json
says '^ *2nd +[0-9]+ [0-9a-f]{16}' shard verify 1
says '^node_id +2$' shard transfer 1 rome
says 'souk cluster remove-node rome' shard remove-replica 1000000 rome --yes
await "the name in the log" 10 logged 1 'connected to a node" node=2 name="rome"'
echo "ok - commands take and show names"

manifest 'shards: {sku: 6, customer: 2}'
splits=$(souk_at 1 diff -f "$folder/cluster.yaml" -o json |
  jq -c '[.manifests[0].steps[] | select(.action == "split_shard").shard_id]') || true
[ "$splits" = '[5,1,2]' ] || fail "the preview's splits: $splits"
echo "ok - a preview lists the splits"

cp -r "$folder/node2" "$folder/copy"
said=$("$bin/soukd" --dir "$folder/copy" --name rome --port 0 --peer-listen "$loopback" --peer-port 7599 2>&1) &&
  fail "a copy started"
grep -q 'node rome is already running' <<< "$said" || fail "the copy said: $said"

node_kill 3
await "the loss in the log" 20 logged 1 'lost a node" node=3 name="2nd"'
says '^2nd +no +the node to respond' customer purge --timeout 1s
await "node 2 to lead" 30 leads 2 2
await "node 1 to lead" 30 leads 1 2
says '^ *2 sku .* \? ' status
await "its silence" 30 cluster_is 1 "all(not r['active'] for s in c['shards'] for r in s['replicas'] if r['node_id'] == 3)"
says 'node rome works' cluster remove-node rome
says '^node_name +2nd$' cluster remove-node 2nd
await "the removal" 30 cluster_is 1 "len(c['nodes']) == 2"
says '^node_name +rome$' cluster remove-node 2 --yes
await "the removal" 30 cluster_is 1 "len(c['nodes']) == 1"
says 'node oslo has the only replica' cluster remove-node oslo
echo "ok - a purge and a removal name the node"
