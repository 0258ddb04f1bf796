#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk
# timeout: 240
# all: only
# API keys on three nodes: concurrent changes, and a node that misses a revocation.
# shellcheck source=cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=http.bash
. "$(dirname "$0")/http.bash"
cluster_begin "$1"
node_settings="--http-port 0"
cluster_form
ask() { # NODE [KEY]
  url=http://$loopback:$(port "$1" http)
  post LocationService/ListLocations '{}' ${2:+-H "Authorization: Bearer $2"}
}
creators=()
for node in 1 2 3; do
  souk_at "$node" key create --role storefront -o json > "$folder/key$node" 2> /dev/null &
  creators+=($!)
done
for creator in "${creators[@]}"; do wait "$creator" || fail "souk key create"; done
for node in 1 2 3; do
  for made in 1 2 3; do
    key=$(jq -r .secret "$folder/key$made")
    ask "$node" "$key"
    expect 200
  done
  ask "$node"
  expect 401
done

node_kill 3
revoke() { souk_at 1 key revoke "${key:8:16}" -o json | jq -e '.confirmed_node_ids | sort == [1, 2]'; }
await "the revocation" 60 revoke
ask 2 "$key"
refused 401 UNAUTHENTICATED revoked

# Alone, node 3 cannot learn of it, and accepts neither that key nor its absence.
node_kill 1 2
node_start 3
await "node 3 to listen" 30 test -s "$folder/node3/ports.json"
ask 3 "$key"
refused 503 SHARD_MOVING "caught up"
ask 3
[ "$code" = 401 ] || refused 503 SHARD_MOVING "caught up"
node_start 1
node_start 2
denied() {
  ask 3 "$key"
  [ "$code" != 200 ] || fail "a revoked key was accepted"
  [ "$code" = 401 ]
}
await "node 3 to deny the key" 60 denied
ask 3 "$(jq -r .secret "$folder/key1")"
[ "$code" != 401 ] || fail "another key is denied"
