#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# timeout: 1200
# all: only
# ci: never, because it needs a Docker engine
# deploy/compose.yaml does what the demo's cluster tour does. The image is SOUK_IMAGE, or is
# built on SOUK_BASE_IMAGE (debian:12), which has to be here: nothing is pulled.
. "$(dirname "$0")/shoppers.bash"
cluster_begin "$1"
top=$(cd "$(dirname "$0")/../.." && pwd)
project=souk-test-$$
base=${SOUK_BASE_IMAGE:-debian:12}

probe() { "$@" > /dev/null 2> "$folder/probe.out" || skip "$*: $(head -n 1 "$folder/probe.out")"; }
probe docker ps
probe docker compose version
probe docker image inspect "${SOUK_IMAGE:-$base}"

# The shoppers speak plain text; compose.sh covers the client certificates.
grep -v -e '- --tls-' -e '- --require-roles' "$top/deploy/compose.yaml" > "$folder/compose.yaml"
compose() {
  docker compose -p $project --project-directory "$top/deploy" -f "$folder/compose.yaml" "$@" 2>> "$folder/compose.log"
}
containers_end() {
  compose logs > "$folder/containers.log" || true
  compose down --volumes --timeout 1 || true
  docker image rm $project > /dev/null 2>&1 || true
  cluster_end
}
trap containers_end EXIT
if [ -z "${SOUK_IMAGE:-}" ]; then
  docker build --network host --build-arg "BASE=$base" -t $project -f "$top/deploy/Dockerfile" "$top" \
    > "$folder/build.log" 2>&1 || fail "docker build"
  export SOUK_IMAGE=$project
fi

# Two join at once: only the first has the same number here and in the cluster.
export SOUK_HOST=$loopback
address() { echo "$loopback:740$1"; }
all_up() {
  compose up --detach --no-build || fail "compose up"
  for node in 1 2 3; do await_settled $node "1, 2, 3"; done
}
all_up
echo "ok - three containers become a cluster"

lead_stock 1
souk_at 2 location put berlin > /dev/null
for sku in MUG TEA; do
  souk_at 2 sku put $sku --name $sku > /dev/null
  souk_at 2 stock set $sku berlin 10 > /dev/null
done
souk_at 2 hold create MUG:2 > /dev/null || fail "a hold through a follower"
is_held() { souk_at 3 stock get MUG berlin -o json | grep -q '"held": 2' || fail "the hold is not there"; }
is_held
echo "ok - what is reserved through one follower is seen through the other"

kill_leader() {
  compose kill node1 || fail "compose kill"
  await "the others to lead" 20 others_lead 1
  compose start node1 || fail "compose start"
  rejoined 1
}
while_shopping kill kill_leader
judged kill 1
echo "ok - the leader's container is killed under writes, and nobody notices"

souk_at 2 events record view MUG TEA --visitor v --session s > /dev/null
lead 1 5 # the customers
compose pause node1 || fail "compose pause"
souk_at 2 rec --session MUG -o json | grep -q TEA || fail "nothing is recommended while a node hangs"
compose unpause node1 || fail "compose unpause"
await_settled 1 "1, 2, 3"
echo "ok - a recommendation while a container is paused"

compose down || fail "compose down"
all_up
is_held
verified 1 $(shard_ids 1)
echo "ok - new containers find the store in their volumes, and all replicas agree"
