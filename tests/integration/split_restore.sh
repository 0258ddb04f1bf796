#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk
# timeout: 300
# all: only
# For a store that began with one SKU shard, the manifest's count stays a minimum.
# shellcheck source=cluster.bash
. "$(dirname "$0")/cluster.bash"
cluster_begin "$1"
node_settings="--name n1"
manifest=$folder/manifest.yaml
printf '%s\n' 'apiVersion: souk.dev/v1' 'kind: Cluster' 'spec:' '  replicationFactor: 1' \
  '  shards: {sku: 1, customer: 2}' '  nodes: [{name: n1}]' > "$manifest"

accepts_manifest() { # NODE
  souk_at "$1" cluster init > "$folder/init.log" 2>&1 || fail "cluster init"
  souk_at "$1" apply -f "$manifest" --wait > "$folder/apply.log" 2>&1 &&
    souk_at "$1" diff -f "$manifest" > "$folder/diff.log" 2>&1
}

back_up_and_stop() { # NODE
  souk_at "$1" backup create "$folder/backup$1" > "$folder/backup.log" 2>&1 || fail "the backup of node $1"
  node_stop "$1"
}

restore_with_manifest() { # NODE BACKUP [FLAG...]
  node_up "$1" --restore "$2" --manifest "$manifest" --peer-port 7401 --join "$loopback:7401" "${@:3}"
}

split_every_shard() { # NODE
  for shard in $(shard_ids "$1"); do souk_at "$1" shard split "$shard" > /dev/null; done
}

node_up 1 --sku-shards 1
split_every_shard 1
accepts_manifest 1 || fail "the original rejects its manifest"
back_up_and_stop 1
node_up 2 --restore "$folder/backup1"
accepts_manifest 2 || fail "a restored store rejects the manifest"
back_up_and_stop 2
echo "ok - a restored store accepts the manifest of the original"

restore_with_manifest 3 "$folder/backup2"
accepts_manifest 3 || fail "a restored cluster rejects the manifest"
node_stop 3
echo "ok - its own backup is restored with that manifest"

node_up 3 --recover
accepts_manifest 3 || fail "a recovered store rejects the manifest"
node_stop 3
echo "ok - a recovered store accepts it"

node_up 4 --sku-shards 2
split_every_shard 4
back_up_and_stop 4
node_up 5 --restore "$folder/backup4"
if accepts_manifest 5; then fail "a store that began with two SKU shards got a size limit"; fi
grep -q 'has 4 such shards' "$folder/apply.log" || fail "the manifest was rejected for another reason"
restore_with_manifest 6 "$folder/backup4" --sku-shard-max-bytes $((1 << 30))
echo "ok - any other store has a limit only by its setting"
