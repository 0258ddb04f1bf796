#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# timeout: 240
# all: only
# Three machines that know each other by certificate, each a network of its own on this one:
# who has none gets nowhere, and a leader that is cut off, wholly or so that it is heard no
# more, or hears nothing, loses no write and tells nobody what is no longer true.
. "$(dirname "$0")/shoppers.bash"
cluster_begin "$1"
. "$(dirname "$0")/hosts.bash"

cluster_form
echo "ok - nodes on several machines form a cluster, by certificates"

refused() { # WORD FLAG...
  local word=$1
  shift
  ${node_in[9]} timeout 20 "$bin/soukd" --dir "$folder/node9" --port 0 --join "$(peer_address 1)" "$@" \
    > "$folder/node9.log" 2>&1 && fail "joined: $*"
  grep -q -e "$word" "$folder/node9.log" || fail "no word on $word"
}
refused "souk cert" --peer-listen "${node_host[9]}"
"$bin/souk" cert authority "$folder/foreign" > /dev/null 2>&1
"$bin/souk" cert node "$folder/foreign" node9 > /dev/null 2>&1
cp "$folder/foreign/node9".* "$certs"
refused "does not pass" $(listen_flags 9) $(tls_flags "$certs" node9)
${node_in[9]} "$bin/soukd" --dir "$folder/node9" --port 0 --join "$(peer_address 1)" $(listen_flags 9) \
  $(tls_flags "$folder/foreign" node9) > "$folder/node9.log" 2>&1 &
node_pid[9]=$!
await "the stranger to be turned away" 20 grep -q 'waiting to join' "$folder/node9.log"
node_kill 9
$clients_in "$bin/souk" --address "$(peer_address 1)" status > "$folder/plain.out" 2>&1 && fail "plain text on the peer port"
cluster_is 1 "len(c['nodes']) == 3" > /dev/null || fail "somebody got in"
echo "ok - who has no certificate of the authority gets nowhere"

# The same call with a node's certificate gets through, so it is the role that is refused.
joins_as() { # CERTIFICATE
  $clients_in /usr/bin/python3 - "$(peer_address 1)" "$certs" "$1" << 'END'
import grpc, sys
address, certs, name = sys.argv[1:]
files = (open(f"{certs}/{file}", "rb").read() for file in ("authority.pem", name + ".key", name + ".pem"))
channel = grpc.secure_channel(address, grpc.ssl_channel_credentials(*files), [("grpc.ssl_target_name_override", "peer.souk")])
try:
    channel.unary_unary("/souk.internal.v1.PeerService/Join")(b"", timeout=10)
except grpc.RpcError as error:
    print(error.code().name, error.details())
END
}
"$bin/souk" cert client "$certs" shop > /dev/null 2>&1 || fail "souk cert client"
told=$(joins_as shop)
[[ $told == *"for another role"* ]] || fail "a client on the peer port: $told"
told=$(joins_as node2)
[[ $told == *"speaks version"* ]] || fail "a node that asks for nothing on the peer port: $told"
refused "for another role" $(listen_flags 9) $(tls_flags "$certs" shop)
echo "ok - case 6: a client's certificate of the same authority is refused on the peer port"

# Packets between the nodes alone; clients reach all of them.
cut() { # HOST in|out...
  local host=$1 way
  shift
  ip netns exec "$net-$host" nft add table inet cut
  for way in "$@"; do
    ip netns exec "$net-$host" nft add chain inet cut "$way" "{ type filter hook ${way}put priority 0; }"
    ip netns exec "$net-$host" nft add rule inet cut "$way" ip "$([ "$way" = in ] && echo saddr || echo daddr)" \
      10.91.0.1-10.91.0.3 drop
  done
}
heal() { ip netns exec "$net-$1" nft delete table inet cut; }

cut_leader() {
  cut "$leader" $ways
  # Longer than a deadline: who began at this node has to be served by another.
  sleep 5.5 &
  local lasting=$!
  await "the others to lead" 20 others_lead "$leader"
  souk_at "$leader" --deadline 1s stock list > "$folder/stale.out" 2>&1 && fail "$name: read from a leader that nobody follows"
  wait $lasting
  heal "$leader"
  rejoined "$leader"
}
for ways in "in out" out in; do
  leader=$((RANDOM % 3 + 1))
  name=cut-${ways// /-}
  lead_stock $leader
  while_shopping "$name" cut_leader
  judged "$name" $leader
  echo "ok - the leader is cut off ($ways) under writes: nothing lost, nothing stale"
done

"$bin/souk" cert node "$certs" node2 --replace > /dev/null 2>&1 || fail "renewing a certificate"
node_kill 2
node_up 2
await_settled 2 "1, 2, 3"
judged "$name" 2
echo "ok - a node comes back with a new certificate, and all replicas agree"
