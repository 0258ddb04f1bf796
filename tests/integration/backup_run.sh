#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk
# timeout: 120
# souk backup run, list and fetch on a directory; what the cluster then reports, also after a restore.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=tests/integration/backup.bash
. "$(dirname "$0")/backup.bash"
cluster_begin "$1"
kept=$folder/kept

warns() { cluster_is "$1" "[(k['node_id'], k['reason']) for k in c['conditions']] == [(0, '$2')]"; }
gauge_is() { curl -s "http://$loopback:$(port "$1" admin)/metrics" | grep -qx "$2 $3"; }

node_up 1 --backup-max-age-s 3 --admin-listen "$loopback"
souk_at 1 status | grep -q 'last.backup.time  *none' || fail "status hides that there is no backup"
await "a warning of no backup" 20 warns 1 NO_BACKUP
souk_at 1 status | grep -q '^warning: cluster: NO_BACKUP' || fail "the warning is not printed"
await "the age limit as a metric" 20 gauge_is 1 souk_backup_max_age_seconds 3
souk_at 1 location put berlin > /dev/null
mkdir -p "$kept/souk-20200101T000000.000Z-00000000.souk"
touch "$kept/notes.txt" "$kept/souk-20200102T000000.000Z-00000000.souk"
first=$(souk_at 1 backup run "$kept" -o json | jq -r .name)
touch "$kept/$first.saved" "$kept/${first/souk-2???/souk-2001}.partial"
second=$(souk_at 1 backup run "$kept" --keep 2 -o json | jq -r .name)
souk_at 1 backup run "$kept" --keep 2 -o json > "$folder/run.json"
third=$(jq -r .name "$folder/run.json")
made=$(jq -r .create_time "$folder/run.json")
[ "$(jq -c '[.recorded, .pruned]' "$folder/run.json")" = "[true,[\"$first\"]]" ] || fail "$(< "$folder/run.json")"
[ "$(names "$kept")" = "souk-20200102T000000.000Z-00000000.souk $second $third" ] || fail "listed: $(names "$kept")"
[ "$(find "$kept" -mindepth 1 | wc -l)" = 6 ] || fail "left: $(ls "$kept")"
echo "ok - a run prunes its own old backups and abandoned uploads, and nothing else"

cluster_is 1 "(c['last_backup_time'], c['last_backup_name']) == ('$made', '$third')" > /dev/null || fail "not recorded"
gauge_is 1 souk_backup_last_verified_timestamp_seconds "$(date -d "$made" +%s)" || fail "the metric"
await "a warning of an old backup" 20 warns 1 BACKUP_OLD
node_kill 1
node_up 1
await "the record to be back" 20 cluster_is 1 "c['last_backup_time'] == '$made' and not c['conditions']"
echo "ok - the cluster remembers its last backup, and warns of none or an old one"

refused "$third.*00000000.souk.*--name" "$bin/souk" backup fetch "$kept" "$folder/fetched"
refused "different stores" "$bin/souk" backup verify "$kept"
rm "$kept/souk-20200102T000000.000Z-00000000.souk"
later=${first/souk-2???/souk-2999}
cp "$kept/$second" "$kept/$later"
refused "$later is dated in the future" "$bin/souk" backup fetch "$kept" "$folder/fetched"
renamed=kept-for-good-before-the-winter-sale-$second
mv "$kept/$later" "$kept/$renamed"
"$bin/souk" backup fetch "$kept" "$folder/renamed" --name "$renamed" > /dev/null || fail "fetch of a renamed backup"
cmp "$kept/$second" "$folder/renamed/backup.souk" || fail "not the renamed backup"
echo "ok - the newest backup is the default only if there is no doubt, and a renamed one can be named"

"$bin/souk" backup fetch "$kept" "$folder/fetched" > /dev/null || fail "fetch"
cmp "$kept/$third" "$folder/fetched/backup.souk" || fail "not the newest"
"$bin/souk" backup fetch "$kept" "$folder/fetched" --name "$third" > /dev/null || fail "a repeated fetch"
refused "already holds another backup" "$bin/souk" backup fetch "$kept" "$folder/fetched" --name "$second"
refused "has no backup named" "$bin/souk" backup fetch "$kept" "$folder/none" --name absent.souk
refused "has no backup named" "$bin/souk" backup fetch "$kept" "$folder/none" --name ../renamed/backup.souk
printf damage | dd of="$kept/$second" bs=1 seek=30 conv=notrunc status=none
refused damaged "$bin/souk" backup fetch "$kept" "$folder/none" --name "$second"
[ -z "$(ls -A "$folder/none")" ] || fail "a failed fetch left a file"
echo "ok - fetch verifies, and replaces nothing"

node_up 2 --restore "$folder/fetched"
cluster_is 2 "c['last_backup_time'] == '$made' and c['last_backup_restored']" > /dev/null || fail "after a restore: $(< "$folder/status.json")"
backup_is 2 '.pruned == []' run "$kept" --keep 1
own=$(jq -r .name "$folder/out.json")
backup_is 2 ".pruned == [\"$own\"]" run "$kept" --keep 1
cluster_is 2 "c['last_backup_time'] > '$made' and 'last_backup_restored' not in c" > /dev/null || fail "after its first backup"
node_up 3
[ "$(souk_at 3 backup run "$kept" --keep 1 -o json | jq -c .pruned)" = "[]" ] || fail "an empty store pruned the real backups"
echo "ok - neither a restored cluster nor a new one prunes the series"

node_stop 1
cp -r "$folder/node1" "$folder/node4"
for node in 1 4; do node_up $node; done
backup_is 4 .recorded run "$kept"
for node in 1 4; do
  [ "$(souk_at $node backup run "$kept" --keep 1 -o json 2> "$folder/shared.err" | jq -c .pruned)" = "[]" ] ||
    fail "node $node pruned the other cluster's backups"
  grep -q "its own location" "$folder/shared.err" || fail "no warning: $(< "$folder/shared.err")"
done
echo "ok - an original and a copy of its disk do not prune each other's backups"

aged=$folder/aged
run_aged() { souk_at 1 backup run "$aged" "$@" -o json 2> "$folder/aged.err"; }
for n in 1 2 3 4 5; do old[n]=$(run_aged | jq -r .name); done
printf damage | dd of="$aged/${old[5]}" bs=1 seek=30 conv=notrunc status=none
truncate -s -1 "$aged/${old[4]}"
cp "$aged/${old[1]}" "$aged/${old[3]}"
run_aged --keep 2 > "$folder/run.json"
[ "$(jq -r '.pruned | join(" ")' "$folder/run.json")" = "${old[1]}" ] || fail "pruned a good backup: $(< "$folder/run.json")"
[ "$(jq -r '.damaged | join(" ")' "$folder/run.json")" = "${old[3]} ${old[4]} ${old[5]}" ] || fail "$(< "$folder/run.json")"
grep -q "^warning: ${old[4]} does not count.*truncated" "$folder/aged.err" || fail "$(< "$folder/aged.err")"
[ "$(run_aged --keep 2 | jq -c '[.pruned, .damaged | length]')" = "[4,0]" ] || fail "left: $(ls "$aged")"
last=$(run_aged | jq -r .name)
: > "$aged/$last"
[ "$(run_aged --keep 3 --recheck 1 | jq -c '[.pruned, .damaged | length]')" = "[1,0]" ] || fail "read more than one"
[ "$(run_aged --keep 3 --recheck 1 | jq -c '[.pruned, .damaged]')" = "[[],[\"$last\"]]" ] || fail "did not read the oldest"
refused "needs --keep" souk_at 1 backup run "$aged" --recheck 1
echo "ok - damaged backups are named, do not count, and go once enough good ones are newer"

refused "keep" souk_at 1 backup run "$kept" --keep 0
refused "rclone:REMOTE:PATH" souk_at 1 backup run rclone:/var
refused "rclone:REMOTE:PATH" souk_at 1 backup run rclone:s3,secret_access_key=hush:bucket
! grep -q hush "$folder/refused.out" || fail "a secret was repeated"
bin=$(realpath "$bin")
for mistaken in vault: s3:bucket s3://bucket/souk; do
  (cd "$folder" && refused "rclone:REMOTE:PATH" souk_at 1 backup run "$mistaken")
done
(cd "$folder" && souk_at 1 backup create 03:00 && souk_at 1 backup run ./04:00) > /dev/null || fail "a directory with a colon"
refused "it is a file" souk_at 1 backup run "$kept/notes.txt"
refused "install it" env PATH="$folder/none" "$bin/souk" backup list rclone:s3:bucket
echo "ok - bad arguments are named"

mkdir "$folder/tools"
printf '#!/bin/sh\n: > "%s"\n' "$folder/by-rclone" > "$folder/tools/rclone"
chmod +x "$folder/tools/rclone"
(umask 022 && PATH="$folder/tools" "$bin/souk" backup list rclone:disk:backups > /dev/null 2>&1) || true
[ "$(stat -c %a "$folder/by-rclone")" = 600 ] || fail "others can read the files that rclone creates"
echo "ok - rclone creates private files"
