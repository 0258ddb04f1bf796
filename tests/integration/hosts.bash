# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154,SC2034
# Hosts 1, 2, 3 and 9 as network namespaces, with peer certificates. Sourced after cluster_begin.
net=souk$$

hosts_end() {
  cluster_end
  for host in 0 1 2 3 9; do ip netns delete "$net-$host" 2> /dev/null || true; done
}
trap hosts_end EXIT
ip netns add "$net-0" 2> "$folder/probe.out" || skip "ip netns add: $(cat "$folder/probe.out")"
ip netns exec "$net-0" nft list ruleset > "$folder/probe.out" 2>&1 || skip "nft: $(cat "$folder/probe.out")"

# Clients live on host 0, which is also the switch.
ip -n "$net-0" link add switch type bridge
ip -n "$net-0" address add 10.91.0.100/24 dev switch
ip -n "$net-0" link set switch up
ip -n "$net-0" link set lo up
clients_in="ip netns exec $net-0"
host_add() {
  ip netns add "$net-$1"
  ip -n "$net-0" link add "port$1" type veth peer name eth0 netns "$net-$1"
  ip -n "$net-0" link set "port$1" master switch up
  ip -n "$net-$1" address add "10.91.0.$1/24" dev eth0
  ip -n "$net-$1" link set eth0 up
  ip -n "$net-$1" link set lo up
  node_in[$1]="ip netns exec $net-$1"
  node_host[$1]=10.91.0.$1
}
for host in 1 2 3 9; do host_add $host; done

certs=$folder/certs
"$bin/souk" cert authority "$certs" > /dev/null 2>&1 || fail "souk cert authority"
for host in 1 2 3; do "$bin/souk" cert node "$certs" "node$host" > /dev/null 2>&1 || fail "souk cert node"; done
tls_flags() { echo "--peer-tls-authority $1/authority.pem --peer-tls-certificate $1/$2.pem --peer-tls-key $1/$2.key"; }
listen_flags() { echo "--listen ${node_host[$1]} --peer-listen 0.0.0.0 --peer-advertise ${node_host[$1]}"; }
node_flags() { echo "$(listen_flags "$1") $(tls_flags "$certs" "node$1")"; }
