#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# timeout: 60
# A node with a certificate serves who trusts its authority and knows it by name; one that asks
# for certificates serves who shows one of the right authority, in any language.
. "$(dirname "$0")/cluster.bash"
cluster_begin "$1"
loopback=127.0.0.1 # as in the certificate
certs=$folder/certs
for dir in "$certs" "$folder/foreign"; do
  "$bin/souk" cert authority "$dir" > /dev/null 2>&1 || fail "souk cert authority"
  "$bin/souk" cert client "$dir" shop > /dev/null 2>&1 || fail "souk cert client"
done
"$bin/souk" cert node "$certs" node1 --host localhost,127.0.0.1 > /dev/null 2>&1 || fail "souk cert node"
"$bin/souk" cert node "$certs" elsewhere --host shop.example > /dev/null 2>&1 || fail "souk cert node"

call() { "$bin/souk" --address "$(address 1)" --deadline 5s "$@"; }
served() { call "$@" location list > "$folder/call.out" 2>&1 || fail "not served: souk $*: $(cat "$folder/call.out")"; }
refused() { # WHY ARGUMENT...
  local why=$1
  shift
  call "$@" location list > "$folder/call.out" 2>&1 && fail "served: souk $*"
  grep -q -e "$why" "$folder/call.out" || fail "souk $*: $(cat "$folder/call.out")"
}
listens() { [ -s "$folder/node1/ports.json" ]; }
node_flags() { echo --tls-certificate "$certs/$name.pem" --tls-key "$certs/$name.key"; }
trusts="--tls-authority $certs/authority.pem"

name=node1
node_start 1
await "the node to listen" 20 listens
served $trusts
served $trusts --tls-certificate "$certs/shop.pem" --tls-key "$certs/shop.key"
refused "--tls-authority"
refused "handshake" --tls-authority "$folder/foreign/authority.pem"
refused "cannot be read" --tls-authority "$certs/none.pem"
SOUK_TLS_AUTHORITY=$certs/authority.pem call location list > /dev/null || fail "by SOUK_TLS_AUTHORITY"
echo "ok - a node's certificate is asked for, and nothing else speaks for it"

node_kill 1
name=elsewhere
node_start 1
await "the node to listen" 20 listens
served $trusts
node_kill 1
loopback=127.0.0.2
node_start 1
await "the node to listen" 20 listens
refused "souk cert node DIR NAME --host" $trusts
echo "ok - a certificate for another name serves only 127.0.0.1"

node_kill 1
loopback=127.0.0.1
name=node1
node_start 1 --tls-client-authority "$certs/authority.pem"
await "the node to listen" 20 listens
served $trusts --tls-certificate "$certs/shop.pem" --tls-key "$certs/shop.key"
refused "UNAUTHENTICATED" $trusts
refused "did not issue $folder/foreign/shop.pem" $trusts --tls-certificate "$folder/foreign/shop.pem" --tls-key "$folder/foreign/shop.key"
/usr/bin/python3 - "127.0.0.1:$(port 1 client)" "$certs" > "$folder/python.out" 2>&1 <<'PYTHON' || fail "grpcio: $(cat "$folder/python.out")"
import sys
try:
    import grpc
except ImportError:
    sys.exit(0)  # another client of gRPC is a bonus here; tests/interop insists on it
def read(name):
    return open(f"{sys.argv[2]}/{name}", "rb").read()
credentials = grpc.ssl_channel_credentials(read("authority.pem"), read("shop.key"), read("shop.pem"))
check = grpc.secure_channel(sys.argv[1], credentials).unary_unary("/grpc.health.v1.Health/Check")
sys.exit(0 if check(b"", timeout=10) == b"\x08\x01" else "not serving")
PYTHON
echo "ok - who has to show a certificate and does not, or a foreign one, is not served"

node_kill 1
"$bin/soukd" --dir "$folder/node1" --port 0 --tls-certificate "$certs/node1.pem" > "$folder/half.out" 2>&1 && fail "half a certificate"
grep -q "go together" "$folder/half.out" || fail "$(cat "$folder/half.out")"
echo "ok - half a certificate is refused at the start"
