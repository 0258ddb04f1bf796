#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk
# timeout: 300
# all: only
# What a node keeps for an archiver that is down, and when it gives that up.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=tests/integration/backup.bash
. "$(dirname "$0")/backup.bash"
cluster_begin "$1"
limit=$((6 << 20))
node_settings="--log-segment-bytes $((1 << 20)) --flush-interval-ms 100 --admin-listen $loopback --admin-port 0
  --archive-log-max-bytes $limit"
vault=$folder/vault

must() { souk_at 1 "$@" > "$folder/out" 2>&1 || fail "souk $*: $(tail -n 5 "$folder/out")"; }
metric() { curl -s --noproxy '*' "http://$loopback:$(port 1 admin)/metrics" | awk -v name="$1" '$1 == name { print $2 }'; }
held() { test "$(metric souk_log_held_bytes)" "$@"; }
archived() { backup_is 1 .restore_time archive "$vault" --once; }
had_gap() { grep -q "has a gap" "$folder/out.err"; }
canary_files() { python "$(dirname "$0")/canary.py" "$1" "$folder/node1"; }
purged() { [ -z "$(canary_files "$1")" ]; }

write_mib() { # NAME COUNT
  python -c '
import json, sys
event = {"visitorId": "v", "kind": "EVENT_KIND_SEARCH", "detail": "x" * 256}
for batch in range(int(sys.argv[2]) * 4):
    print(json.dumps({"events": [{**event, "eventId": f"{sys.argv[1]}-{batch}-{i}"} for i in range(1000)]}))
' "$@" | must call StreamEvents
}

restores() { # NAME
  exported 1 > "$folder/live.state"
  backup_is 1 .restore_time fetch "$vault" "$folder/$1"
  node_up 2 --restore "$folder/$1"
  exports_as 2 "$folder/live.state"
  node_kill 2
  rm -r "$folder/node2"
}

node_up 1
archived
[ "$(metric souk_journal_shipped_timestamp_seconds)" -gt $((EPOCHSECONDS - 60)) ] || fail "the alert's metric is not set"
souk_at 1 status -o json | jq -e .archive_time > /dev/null || fail "souk status does not show the archive"
write_mib A 3
node_stop 1
node_up 1
await "the node to keep its log" 30 held -gt 0
archived
! had_gap || fail "$(< "$folder/out.err")"
await "the node to free its log" 30 held -eq 0
echo "ok - a node keeps its log for the archive, also across a restart"

write_mib B 12
node_stop 1
node_up 1
must location put main
await "the log to be within its limit" 30 held -le $limit
archived
had_gap || fail "no warning of the gap: $(< "$folder/out.err")"
[ "$(names "$vault" | wc -w)" = 2 ] || fail "no new backup: $(names "$vault")"
must sku put AFTER
archived
backup_is 1 .restore_time verify "$vault"
restores after-gap
echo "ok - past the limit the log is freed, and the archive begins again with a backup"

must customer put canary-ann-id
must customer erase canary-ann-id --yes
refused "souk backup archive" souk_at 1 customer purge --timeout 3s
archived
! had_gap || fail "the purge did not wait"
must customer purge --timeout 60s
purged ann || fail "ann is still in $(canary_files ann)"
node_stop 1
node_up 1 --erase-purge-s 4
must customer put canary-bob-id
must key create --role storefront --name shop
archived
before_gap=$(jq -r .restore_time "$folder/out.json")
must key revoke "$(souk_at 1 key list -o json | jq -er '.keys[0].key_id')"
must customer erase canary-bob-id --yes
await "the purge's deadline" 60 purged bob
archived
had_gap || fail "no warning of the gap: $(< "$folder/out.err")"
echo "ok - a purge waits for the archive, until its deadline"

backup_is 1 ".restore_time == \"$before_gap\"" fetch "$vault" "$folder/before-gap" --until "$before_gap"
node_up 3 --restore "$folder/before-gap"
refused NOT_FOUND souk_at 3 customer get canary-bob-id
souk_at 3 key list -o json | jq -e '.keys[0].revoke_time' > /dev/null || fail "the key works again"
echo "ok - erasures and revocations within a gap apply to a restore to before it"

"$bin/souk" --address "$(address 1)" backup archive "$vault" --interval 200ms 2> "$folder/archiver.log" &
await "the archiver" 30 grep -q "stored up to" "$folder/archiver.log"
mv "$vault" "$folder/aside"
await "the failure" 30 grep -q "cannot write" "$folder/archiver.log"
mv "$folder/aside" "$vault"
failed=$EPOCHSECONDS
has_resumed() { [ "$(metric souk_journal_shipped_timestamp_seconds)" -gt "$failed" ]; }
await "the archiver to resume" 30 has_resumed
kill $!
echo "ok - the archiver outlasts a location that fails for a while"

backup_is 1 '.pruned | length == 3' run "$vault" --keep 1
backup_is 1 .restore_time verify "$vault"
backup_is 1 .forgotten forget-archive
[ "$(metric souk_journal_shipped_timestamp_seconds)" = 0 ] || fail "a forgotten archive still has an age"
write_mib C 3
node_stop 1
node_up 1
held -eq 0 || fail "the node keeps its log for a forgotten archive"
echo "ok - the archive can be switched off"
