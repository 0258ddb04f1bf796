#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 300
# all: only
# releases: 0.2
# souk status when writes fail, a standby beside one listed node, and require_peer_tls.
#     conditions.sh BUILD [CASE...]
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=tests/integration/probes.bash
. "$(dirname "$0")/probes.bash"
cluster_begin "$1"
build=$1
shift
node_settings="--log-segment-bytes $((2 << 20))"
mounted=""
trap 'processes_end; [ -z "$mounted" ] || umount -l "$mounted"; cluster_end' EXIT

says() { # CODE TEXT COMMAND...
  local wanted=$1 text=$2 code=0
  shift 2
  "$@" > "$folder/out" 2>&1 || code=$?
  cat "$folder/out"
  [ "$code" = "$wanted" ] && grep -q -e "$text" "$folder/out"
}
expect() { says "$@" > /dev/null || fail "${*:3} did not exit $1 with '$2': $(cat "$folder/out")"; }

case_disk() {
  mkdir "$folder/disk"
  mount -t tmpfs -o size=200m souk-test "$folder/disk" 2> /dev/null ||
    { echo "ok - full disks # SKIP cannot mount" && return; }
  mounted=$folder/disk
  for node in 1 2 3; do mkdir "$mounted/$node" && ln -s "$mounted/$node" "$folder/node$node"; done
  cluster_form
  await "a healthy status" 20 souk_at 1 status
  fallocate -l "$(($(df --output=avail -B1 "$mounted" | tail -n 1) - (15 << 20)))" "$mounted/ballast"
  await "writes to fail" 20 says 1 DISK_FULL souk_at 1 sku put mug --name Mug -o json
  for node in 1 2 3; do await "node $node in the status" 10 says 3 "error: node $node: DISK_FULL" souk_at 1 status; done
  cluster_is 2 "([(x['node_id'], x['reason'], x['failing']) for x in c['conditions']] ==
    [(n, 'DISK_FULL', True) for n in (1, 2, 3)])" > /dev/null || fail "JSON: $(cat "$folder/status.json")"
  rm "$mounted/ballast"
  await "a healthy status again" 20 souk_at 1 status
  echo "ok - with full disks souk status exits 3 and names each node"
}

metadata_voters() { # NODE LIST
  cluster_is "$1" "any(s['shard_id'] == 1000000 and s['from_leader'] and len(s['replicas']) == 2 and
    all(r['active'] and not r['lag'] for r in s['replicas']) and
    [r['node_id'] for r in s['replicas'] if r['role'] == 'voter'] == $2 for s in c['shards'])"
}
one_node_and_a_standby() {
  node_up 1 --name n1
  souk_at 1 cluster init > /dev/null 2>&1
  printf '%s\n' 'apiVersion: souk.dev/v1' 'kind: Cluster' 'spec:' '  replicationFactor: 1' \
    '  shards: {sku: 4, customer: 1}' '  nodes: [{name: n1}]' > "$folder/m.yaml"
  await "the manifest" 20 souk_at 1 apply -f "$folder/m.yaml" --wait
  node_up 2 --name n2 --join "$(peer_address 1)"
}
stays_ready() {
  for _ in $(seq 16); do
    is_ready 1 || fail "node 1 is not ready: $(probe 1 /health/ready)"
    sleep 0.5
  done
  expect 0 "" souk_at 1 sku put mug --name Mug
}
case_standby() {
  one_node_and_a_standby
  await "the standby to follow" 20 cluster_is 1 "len(c['shards'][-1]['replicas']) == 2"
  await_ready 2
  sleep 1 # a promotion would follow within a tick
  node_stop 2
  stays_ready
  souk_at 1 status > "$folder/out" 2>&1 || true
  for text in 'node n2: NO_RESPONSE' 'node n1: PEER_UNREACHABLE: .* node n2 '; do
    grep -q "warning: $text" "$folder/out" || fail "nodes are not named: $(cat "$folder/out")"
  done
  node_up 2 --name n2
  await "the standby to be a learner" 20 metadata_voters 1 "[1]"
  echo "ok - a standby does not vote, and its stop leaves the one listed node ready"
}
case_voting_standby() {
  old=$("$(dirname "$0")/../lib/released.sh" "$build" 0.2) || skip "no release 0.2"
  bin=$old one_node_and_a_standby
  await "release 0.2 to give the standby a vote" 20 metadata_voters 1 "[1, 2]"
  node_stop 2
  node_stop 1
  node_up 1 --name n1
  await_ready 1
  stays_ready
  node_up 2 --name n2
  await "the vote to be taken back" 30 metadata_voters 1 "[1]"
  echo "ok - where a stopped standby has a vote the node is ready, and takes the vote back at its return"
}

peer_port_answers() { # plain|anonymous|node: prints the status of each of the peer port's RPCs
  /usr/bin/python3 - "$(peer_address 1)" "$folder/certs" "$1" << 'END'
import grpc, sys
address, certs, kind = sys.argv[1:]
files = [open(f"{certs}/{name}", "rb").read() for name in ("authority.pem", "node.key", "node.pem")]
options = [("grpc.enable_http_proxy", 0)]
channel = grpc.insecure_channel(address, options) if kind == "plain" else grpc.secure_channel(
    address, grpc.ssl_channel_credentials(*files[:3 if kind == "node" else 1]),
    options + [("grpc.ssl_target_name_override", "peer.souk")])
for method in "Join", "Probe", "Talk":
    try:
        list(channel.stream_stream(f"/souk.internal.v1.PeerService/{method}")(iter([b""]), timeout=10))
        print("served", end=" ")
    except grpc.RpcError as error:
        print("refused" if error.code() == grpc.StatusCode.UNAVAILABLE else "served", end=" ")
END
}
case_peer_tls() {
  local certs=$folder/certs warning="the peer port is not authenticated"
  "$bin/souk" cert authority "$certs" > /dev/null 2>&1
  "$bin/souk" cert node "$certs" node --host "$loopback" > /dev/null 2>&1
  "$bin/souk" cert client "$certs" admin --role operator > /dev/null 2>&1
  local clients=(--tls-certificate "$certs/node.pem" --tls-key "$certs/node.key" --tls-client-authority "$certs/authority.pem")
  local peers=(--peer-tls-certificate "$certs/node.pem" --peer-tls-key "$certs/node.key" --peer-tls-authority "$certs/authority.pem")
  local -x SOUK_TLS_AUTHORITY=$certs/authority.pem SOUK_TLS_CERTIFICATE=$certs/admin.pem SOUK_TLS_KEY=$certs/admin.key
  local soukd=(timeout 20 "$bin/soukd" --listen "$loopback" --peer-listen "$loopback" --port 0)

  node_up 1 "${clients[@]}" --require-peer-tls true
  expect 1 require_peer_tls souk_at 1 cluster init
  [ "$(port 1 peer)" = null ] || fail "a plaintext peer port is open"
  grep -q "$warning" "$folder/node1.log" && fail "a warning without a cause"
  node_stop 1
  echo "ok - with require_peer_tls and no certificate a node stays standalone"

  node_up 1 "${clients[@]}"
  grep -q "$warning" "$folder/node1.log" || fail "no warning at startup"
  souk_at 1 cluster init > /dev/null 2>&1
  await "a warning in the status" 10 says 0 "warning: node 1: PLAINTEXT_PEERS" souk_at 1 status
  cluster_is 1 "[(x['reason'], x['failing']) for x in c['conditions']] == [('PLAINTEXT_PEERS', False)]" > /dev/null ||
    fail "JSON: $(cat "$folder/status.json")"
  expect 1 require_peer_tls "${soukd[@]}" --dir "$folder/node2" --require-peer-tls true --join "$(peer_address 1)"
  node_stop 1
  expect 1 require_peer_tls "${soukd[@]}" --dir "$folder/node1" --require-peer-tls true
  echo "ok - plaintext peers beside client certificates are a warning, and an error with require_peer_tls"

  node_up 1 "${clients[@]}" "${peers[@]}" --require-peer-tls true
  for kind in plain anonymous; do expect 0 "^refused refused refused" peer_port_answers $kind; done
  expect 0 "^served served served" peer_port_answers node
  node_up 2 "${clients[@]}" "${peers[@]}" --require-peer-tls true --join "$(peer_address 1)"
  await_settled 1 "1, 2"
  await "no conditions" 10 cluster_is 1 "c['conditions'] == []"
  echo "ok - that cluster goes on with certificates, and its peer port serves nothing without one"
}

[ $# -gt 0 ] || set -- disk standby voting_standby peer_tls
for name; do
  "case_$name"
  processes_end
  node_port=()
  rm -rf "$folder"/node? "$folder"/node?.log
done
