#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# timeout: 120
# The client port at its limits: too many connections, large metadata, a bare IPv6 address.
# shellcheck source=cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=probes.bash
. "$(dirname "$0")/probes.bash"
/usr/bin/python3 -c 'import grpc' 2> /dev/null || skip "python3-grpcio is missing; run deploy/install-deps"
cluster_begin "$1"

node_in[1]="prlimit --nofile=1024:1024"
node_up 1 --metadata-max-bytes 32768
/usr/bin/python3 - "$(address 1)" "http://$loopback:7411" << 'END' || fail "see above"
import resource, socket, sys, time, urllib.error, urllib.request
import grpc

address, admin = sys.argv[1:]
host, port = address.split(":")
resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)


def connect():
    channel = grpc.insecure_channel(address, [("grpc.use_local_subchannel_pool", 1)])
    return channel.unary_unary("/souk.v1.LocationService/ListLocations")


def code(call, **options):
    try:
        call(b"", timeout=10, **options)
    except grpc.RpcError as error:
        return error.code().name
    return "OK"


def get(path):
    try:
        return urllib.request.build_opener(urllib.request.ProxyHandler({})).open(admin + path).read()
    except urllib.error.HTTPError as error:
        return error.read()


early = connect()
assert code(early) == "OK"
idle = [socket.create_connection((host, int(port)), timeout=10) for _ in range(1100)]
assert code(connect()) == "UNAVAILABLE", "a client over the limit is not turned away at once"
assert code(early) == "OK"
assert get("/health/ready") == b"too many client connections\n"
assert b"\nsouk_connections_refused_total 0\n" not in get("/metrics")
for connection in idle:
    connection.close()
for _ in range(200):
    if get("/health/ready") == b"ready\n":
        break
    time.sleep(0.05)
assert code(connect()) == "OK", "no new client is served after the idle ones left"
print("ok - connections are capped below the limit on open files, and accepted again")

assert code(early, metadata=[("baggage", "x" * 20000)]) == "OK"
assert code(connect(), metadata=[("baggage", "x" * 40000)]) != "OK"
print("ok - metadata_max_bytes sets the limit on request metadata")
END

python -c 'import socket; socket.socket(socket.AF_INET6).bind(("::1", 0))' 2> /dev/null ||
  skip "bare IPv6 addresses: this machine has no ::1"
bare=(--listen ::1 --peer-listen ::1 --admin-listen ::1 --admin-port 0)
node_host[2]="[::1]" node_host[3]="[::1]"
node_up 2 "${bare[@]}"
souk_at 2 cluster init > /dev/null 2>&1 || fail "cluster init on ::1"
node_up 3 "${bare[@]}" --join "$(peer_address 2)"
await_settled 3 "1, 2"
curl --silent --fail --noproxy '*' --globoff "http://[::1]:$(port 3 admin)/health/live" > /dev/null ||
  fail "the admin port on ::1"
echo "ok - a cluster forms on bare IPv6 addresses"
