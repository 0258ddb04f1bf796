#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk
# timeout: 180
# all: only
# The HTTP port of a cluster: forwarding, a full port, deadlines and a stop without a quorum.
# shellcheck source=cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=http.bash
. "$(dirname "$0")/http.bash"
cluster_begin "$1"
node_settings="--http-port 0 --http-connections-max 4 --stop-grace-ms 300"
cluster_form
put() { post CatalogService/UpsertSku "{$(once "$1"), \"sku\": {\"skuId\": \"$1\", \"name\": \"n\"}}" "${@:2}"; }
for node in 1 2 3; do
  url=http://$loopback:$(port "$node" http)
  put "S$node"
  expect 200
done

for _ in 1 2 3 4; do exec {idle}<> "/dev/tcp/$loopback/$(port 3 http)"; done
post CatalogService/GetSku '{"skuId": "S1"}' --max-time 15
expect 200
exec {idle}<&-

kill -STOP "${node_pid[1]}" "${node_pid[2]}"
put late -H 'Connect-Timeout-Ms: 300' --max-time 10
expect "$code" '.code == "deadline_exceeded" or .code == "unavailable"'
unready() { [ "$(curl -s --noproxy '*' -w '%{http_code}' "$url/health/ready")" = 503 ]; }
await "the health path to fail" 60 unready
# A call stays open only until the outage is known, so start another one.
kill -CONT "${node_pid[1]}" "${node_pid[2]}"
await "writes to work again" 60 souk_at 3 sku put open
kill -STOP "${node_pid[1]}" "${node_pid[2]}"
(put open && expect "$code" '.code == "deadline_exceeded" or .code == "unavailable"') &
open=$!
await "the call to be open" 20 sh -c "ss -Htn state established '( dport = :${url##*:} )' | grep -q ."
sleep 0.2
node_stop 3
wait "$open" || fail "a call that was open at the stop got no error response"
