#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 240
# A backup taken under load is restored; a cluster that lost its majority is recovered.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=tests/integration/python.bash
. "$(dirname "$0")/python.bash"
cluster_begin "$1"
node_settings="--log-segment-bytes $((2 << 20))"
export SOUK_FOLDER=$folder SOUK_BIN=$bin

refused() { # WORDS COMMAND...
  local words=$1
  shift
  ! timeout 20 "$@" > "$folder/refused.out" 2>&1 || fail "not refused: $*"
  grep -q "$words" "$folder/refused.out" || fail "$* said: $(cat "$folder/refused.out")"
}
step() { SOUK_STEP=$1 python_with backup.py "${@:2}"; }
audited() { souk_at "$1" stock audit > "$folder/audit.out" 2>&1 || fail "audit: $(cat "$folder/audit.out")"; }

cluster_form
lead 2 2 5
lead 3 3
SOUK_ADDRESS=$(address 2) step backup 1 2 3
"$bin/souk" backup verify "$folder/backup" > /dev/null || fail "backup verify"
refused "already holds a backup" "$bin/souk" --address "$(address 1)" backup create "$folder/backup"
souk_at 3 backup create - 2> /dev/null | "$bin/souk" backup verify - > /dev/null || fail "a piped backup"

head -c -20 "$folder/backup/backup.souk" > "$folder/short"
cp "$folder/backup/backup.souk" "$folder/flipped"
printf 'damage' | dd of="$folder/flipped" bs=1 seek=900 conv=notrunc status=none
refused truncated "$bin/soukd" --dir "$folder/never" --restore "$folder/short"
refused damaged "$bin/soukd" --dir "$folder/never" --restore "$folder/flipped"
[ ! -e "$folder/never" ] || fail "a refused backup left files"
refused "not empty" "$bin/soukd" --dir "$folder/node1" --restore "$folder/backup"
echo "ok - a truncated or damaged backup is refused before anything is written"

node_up 4 --restore "$folder/backup"
souk_at 4 cluster init > /dev/null 2>&1 || fail "cluster init"
node_up 5 --join "$(peer_address 4)"
await_settled 4 "1, 2"
step restored 5
audited 5
node_kill 4 5

souk_at 1 shard remove-replica 2 3 > /dev/null 2>&1 || fail "remove-replica"
await "node 3 to drop shard 2" 30 grep -q 'a replica was discarded' "$folder/node3.log"
step sell 1
node_kill 1 2 3
refused "no survivor has 1 of the shards" "$bin/soukd" --dir "$folder/node3" --recover
grep -q 'shard=2 table="sku"' "$folder/refused.out" || fail "the missing range is not named"
node_up 3 --recover --recover-from "$folder/node2"
[ "$(grep -c 'with every acknowledged write' "$folder/node3.log")" = 6 ] || fail "the report of the recovery"
step recovered 3
audited 3
node_stop 3
refused "recovered already" "$bin/soukd" --dir "$folder/node3" --recover

# As if it had died between setting the old data aside and moving the new data in.
rm -r "$folder"/node3/{identity,state,log,log_identity}
node_up 3 --recover --accept-missing-shards
souk_at 3 status > /dev/null || fail "status with an empty shard"
grep -q 'may be missing' "$folder/node3.log" || fail "one copy of three passes for complete"
echo "ok - recovery names what is missing, and can be repeated after an interruption"
