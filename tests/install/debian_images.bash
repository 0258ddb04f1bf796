# SPDX-License-Identifier: Apache-2.0
# Runs the images that debian.sh built in the directory $1. Their libraries differ, RocksDB most.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/../integration/cluster.bash"
# shellcheck source=tests/install/roots.bash
. "$(dirname "$0")/roots.bash"
images=$1
cluster_begin "$images"
ip link set lo up

# A node is named after its Debian release, and is called by the souk of its own image.
souk_at() { root_run "$images/image$1" 999:999 / souk --address "127.0.0.1:7${1}0" "${@:2}"; }

start() { # RELEASE FLAG...
  image_exec "$images/image$1" --port "7${1}0" --peer-port "7${1}1" --peer-listen 127.0.0.1 "${@:2}" \
    >> "$folder/node$1.log" 2>&1 &
  node_pid[$1]=$!
  await "the image of Debian $1 to serve" 60 souk_at "$1" location list
  [ "$(ps -o uid=,comm= -p $! | xargs)" = "999 soukd" ] || fail "soukd does not run as user 999"
}

expect_held() { # RELEASE UNITS
  souk_at "$1" stock get MUG berlin -o json > "$folder/level.json"
  grep -q "\"held\": $2," "$folder/level.json" || fail "Debian $1: $(cat "$folder/level.json")"
  souk_at "$1" rec --session MUG -o json | grep -q TEA || fail "Debian $1 does not recommend TEA"
}

start 12
souk_at 12 location put berlin
for sku in MUG TEA; do
  souk_at 12 sku put $sku --name $sku
  souk_at 12 stock set $sku berlin 10
done
souk_at 12 events record view MUG TEA --visitor v --session s
souk_at 12 hold create MUG:2 --ttl 1h
# The first hold is in RocksDB, and the second only in the log.
node_stop 12
start 12
souk_at 12 hold create MUG:1 --ttl 1h
node_kill 12
echo "ok - the image of Debian 12 serves as user 999"

cp -a "$images/image12/var/lib/souk" "$images/image13/var/lib"
start 13
expect_held 13 3
souk_at 13 stock audit || fail "the audit on Debian 13"
node_stop 13
echo "ok - the image of Debian 13 opens a data directory of Debian 12, as user 999"

find "$images/image13/var/lib/souk" -mindepth 1 -delete
start 12
souk_at 12 cluster init
start 13 --join 127.0.0.1:7121
await "both nodes to hold every shard" 60 cluster_is 12 \
  'all([r["active"] and r["lag"] == 0 for r in s["replicas"]] == [True, True] for s in c["shards"])'
souk_at 13 hold create MUG:4 --ttl 1h
expect_held 12 7
expect_held 13 7
for shard in $(shard_ids 12); do
  souk_at 13 shard verify "$shard" -o json > "$folder/verify.json" || fail "shard $shard differs"
  [ "$(grep -o '"digest": "' "$folder/verify.json" | wc -l)" = 2 ] || fail "shard $shard lacks two digests"
done
echo "ok - one node of each forms a cluster with equal replicas"
