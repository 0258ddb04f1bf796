#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk
# timeout: 120
# A backup from before the first API key does not open the HTTP port.
# shellcheck source=cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=http.bash
. "$(dirname "$0")/http.bash"
cluster_begin "$1"
node_settings="--http-port 0"

responds() { # NODE HTTP-STATUS [CURL OPTION...]
  url=http://$loopback:$(port "$1" http)
  await "node $1 to be ready" 60 curl -fsS --noproxy '*' "$url/health/ready"
  post CatalogService/ListSkus '{}' "${@:3}"
  expect "$2"
}

node_up 3 --http-require-credentials always
responds 3 401
souk_at 3 backup create "$folder/backup" > /dev/null
node_stop 3
echo "ok - the setting closes a store that has no key"

node_up 1 --restore "$folder/backup"
responds 1 401
refused 401 UNAUTHENTICATED http_require_credentials
node_stop 1
node_up 1 --http-require-credentials after_first_key
responds 1 200
souk_at 1 cluster init > /dev/null
node_up 2 --join "$(peer_address 1)"
responds 2 401
echo "ok - a restored store is closed until an operator opens it, also on a node that joins later"

key=$(souk_at 1 key create --role storefront -o json | jq -r .secret)
responds 1 401
responds 2 200 -H "Authorization: Bearer $key"
echo "ok - a new key works, and closes the port again"
