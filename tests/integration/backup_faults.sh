#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk
# timeout: 900
# all: only
# releases: 0.2
# 49 backups in a row while leaders move, shards split and nodes are killed; then with release 0.2.
# SOUK_BACKUP_COMMAND replaces `souk backup run`, to compare with it.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/cluster.bash"
cluster_begin "$1"
released=$("$(dirname "$0")/../lib/released.sh" "$1" 0.2) || skip "release 0.2 cannot be built"
node_settings="--log-segment-bytes $((2 << 20))"
read -ra command <<< "${SOUK_BACKUP_COMMAND:-$bin/souk backup run}"

cluster_form
python -c '
import random
print("sku_id,name")
for n in range(20000):
    print(f"S{n},{random.Random(n).randbytes(100).hex()}")' > "$folder/catalog.csv"
souk_at 1 import catalog "$folder/catalog.csv" > /dev/null 2>&1 || fail "import"
SOUK_ADDRESS=$(addresses)
export SOUK_ADDRESS

touch "$folder/failures"
for run in $(seq 49); do
  "${command[@]}" "$folder/backup$run" -o json > "$folder/run$run.json" 2>> "$folder/runs.log" || echo "$run" >> "$folder/failures"
  sleep 0.5
done &
backups=$!

RANDOM=1 splits=0 kills=0
for ((round = 0; round < 2000; round++)); do
  kill -0 "$backups" 2> /dev/null || break
  node=$((RANDOM % 3 + 1))
  read -ra shards <<< "$(shard_ids "$node" 2> /dev/null)" || true
  shard=${shards[RANDOM % 4]:-1}
  if ((round % 8 == 7)); then
    node_kill "$node"
    sleep 1
    node_up "$node"
    kills=$((kills + 1))
  elif ((round % 4 == 1 && splits < 12)); then
    ! "$bin/souk" shard split "$shard" > /dev/null 2>&1 || splits=$((splits + 1))
  else
    "$bin/souk" shard transfer "$shard" "$node" > /dev/null 2>&1 || true
  fi
  sleep 0.3
done
wait "$backups"
failed=$(wc -l < "$folder/failures")
repeated=$(cat "$folder"/run*.json | jq -s 'map(select(.attempts > 1)) | length')
echo "# $failed of 49 failed and $repeated started again, under $round faults with $splits splits and $kills kills"
[ "$failed" = 0 ] || fail "$failed backups failed"
((repeated > 0 && splits > 0)) || fail "the faults met no backup"
for node in 1 2 3; do
  await "the record on node $node" 30 cluster_is "$node" "c['last_backup_name'] == $(jq .name "$folder/run49.json")"
done
await "the metadata group to agree" 30 souk_at 1 shard verify 1000000
node_kill 1 2 3
"$bin/souk" backup fetch "$folder/backup49" "$folder/fetched" > /dev/null || fail "fetch"
node_up 4 --restore "$folder/fetched"
cluster_is 4 'c["skus"] == 20000' > /dev/null || fail "the restored catalogue"
echo "ok - every backup succeeds under faults"

unrecorded() {
  souk_at 5 backup run "$folder/old" --keep 1 -o json > "$folder/old.json" 2> "$folder/old.err" || fail "$1: $(< "$folder/old.err")"
  [ "$(jq .recorded "$folder/old.json")" = false ] || fail "$1: recorded"
  grep -q 'not recorded' "$folder/old.err" || fail "$1: no warning"
}
bin=$released node_up 5
unrecorded "release 0.2"
node_stop 5
node_up 5 --backup-max-age-s 1
unrecorded "level 2"
sleep 2
cluster_is 5 'not c["conditions"]' > /dev/null || fail "a warning that no backup can end"
souk_at 5 cluster finalize > /dev/null 2>&1 || fail "finalize"
[ "$(souk_at 5 backup run "$folder/old" --keep 1 -o json | jq -c '[.recorded, (.pruned | length)]')" = '[true,1]' ] || fail "at level 3"
echo "ok - below feature level 3 a backup succeeds, and says that it was not recorded"
