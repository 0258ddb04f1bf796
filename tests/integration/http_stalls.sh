#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk
# timeout: 120
# Clients that stall in a TLS handshake or before a body neither occupy the HTTP thread nor the port.
# shellcheck source=cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=http.bash
. "$(dirname "$0")/http.bash"
cluster_begin "$1"
node_settings="--http-port 0 --http-connections-max 4"

stall() { # CONNECTIONS BYTES
  local socket
  for _ in $(seq "$1"); do
    exec {socket}<> "/dev/tcp/$loopback/$(port 1 http)"
    printf '%b' "$2" >&"$socket"
  done
}

# With their usual 30 seconds, the two sets of stalled connections would outlast curl.
serves_beside() { # BYTES
  stall 8 "$1"
  post CatalogService/ListSkus '{}'
  expect 200
}

node_up 1
url=http://$loopback:$(port 1 http)
for framing in 'Content-Length: 9' 'Content-Length: 4000000' 'Transfer-Encoding: chunked'; do
  serves_beside "POST /souk.v1.CatalogService/GetSku HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n$framing\r\n\r\n"
done
node_stop 1
echo "ok - requests without their bodies do not keep callers out"

certs=$folder/certs
"$bin/souk" cert authority "$certs" > /dev/null
"$bin/souk" cert node "$certs" node --host "$loopback" > /dev/null
SOUK_TLS_AUTHORITY=$certs/authority.pem node_up 1 --tls-certificate "$certs/node.pem" --tls-key "$certs/node.key"
url=https://$loopback:$(port 1 http)
curl_flags=(--cacert "$certs/authority.pem")
stall 1 '\x16\x03\x01'
for version in 1.2 1.3; do
  post CatalogService/ListSkus '{}' --tls-max $version
  expect 200
done
thread=$(grep -l '^Name:.souk-http' "/proc/${node_pid[1]}"/task/*/status)
await "the HTTP thread to sleep" 20 grep -q '^State:.S' "$thread"
echo "ok - the HTTP thread sleeps while a handshake waits for its client"
serves_beside '\x16\x03\x01'
stall 1 '\x16\x03\x01'
post CatalogService/ListSkus '{}'
node_stop 1
echo "ok - stalled handshakes keep no caller out, and do not prevent a stop"
