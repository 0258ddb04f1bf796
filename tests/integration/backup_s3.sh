#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk
# timeout: 600
# all: only
# Backups through rclone to a real S3 server (SeaweedFS), plain and encrypted; storage that fails.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=tests/integration/backup.bash
. "$(dirname "$0")/backup.bash"
# shellcheck source=tests/integration/s3.bash
. "$(dirname "$0")/s3.bash"

node_up 1
# Large enough for a multipart upload.
python -c '
import random
print("sku_id,name")
for n in range(60000):
    print(f"S{n},{random.Random(n).randbytes(100).hex()}")' > "$folder/catalog.csv"
souk_at 1 import catalog "$folder/catalog.csv" > /dev/null 2>&1 || fail "import"
kept="rclone:s3:shop/a b;\$(c)" # no shell sees it
await "the S3 server" 120 rclone touch --low-level-retries 1 --retries 1 "${kept#rclone:}/notes.txt"

stored() { rclone lsf "${kept#rclone:}" | sort | xargs; }
recorded() { souk_at 1 status -o json | jq -r .last_backup_name; }
souk_at 1 backup run "$kept" --keep 2 > /dev/null || fail "a run"
second=$(souk_at 1 backup run "$kept" --keep 2 -o json | jq -r .name)
third=$(souk_at 1 backup run "$kept" --keep 2 -o json | jq -r 'select(.bytes > 5 * 1024 * 1024) | .name')
[ "$(names "$kept")" = "$second $third" ] || fail "listed: $(names "$kept")"
[ "$(stored)" = "notes.txt $second $third" ] || fail "stored: $(stored)"
[ "$("$bin/souk" backup verify "$kept" -o json | jq -r .name)" = "$third" ] || fail "verify"
"$bin/souk" backup verify "$kept/$second" > /dev/null || fail "verify of one object"
rclone copyto "${kept#rclone:}/$second" s3:shop/renamed/for-good.souk
"$bin/souk" backup verify rclone:s3:shop/renamed --name for-good.souk > /dev/null || fail "verify of a renamed backup"
refused "has no backup named" "$bin/souk" backup verify rclone:s3:shop/renamed --name absent.souk
souk_at 1 backup create rclone:s3:shop/single > /dev/null || fail "create"
"$bin/souk" backup verify rclone:s3:shop/single > /dev/null || fail "verify after create"
refused "already holds a backup" souk_at 1 backup create rclone:s3:shop/single
refused "has no backup" "$bin/souk" backup fetch rclone:s3:shop/empty "$folder/none"
echo "ok - backups are stored in S3, verified and pruned"

# An rclone whose storage misbehaves as $FAULT says.
mkdir "$folder/faulty"
cat > "$folder/faulty/rclone" << END
#!/bin/bash
case \$FAULT:\$1 in
damage:rcat) tr a b | $(command -v rclone) "\$@" ;;
full:rcat) head -c 1000 > /dev/null; echo "Failed to rcat: bucket quota exceeded" >&2; exit 1 ;;
kill:rcat) head -c 1000 | $(command -v rclone) "\$@"; kill -9 \$PPID ;;
lose:moveto) ;;
cold:cat) [[ \$* == *.partial ]] && exec $(command -v rclone) "\$@"; echo "Failed to cat: archived" >&2; exit 1 ;;
append:delete | append:deletefile) echo "ERROR : Couldn't delete: AccessDenied" >&2; exit 1 ;;
append:moveto) $(command -v rclone) copyto "\${@:2}"; echo "ERROR : Couldn't delete: AccessDenied" >&2; exit 1 ;;
orphan:rcat) kill -9 \$PPID; $(command -v rclone) "\$@"; touch "$folder/orphan.done" ;;
count:*) echo "\$1" >> "$folder/calls"; exec $(command -v rclone) "\$@" ;;
silent:lsf) sleep 7; echo "Failed to lsf: connection refused" >&2; exit 1 ;;
*) exec $(command -v rclone) "\$@" ;;
esac
END
chmod +x "$folder/faulty/rclone"
faulty() { FAULT=$1 PATH=$folder/faulty:$PATH souk_at 1 backup run "$kept" --keep 1; }
refused "other bytes than were written" faulty damage
refused "quota exceeded" faulty full
refused "still waiting for rclone" faulty silent
RCLONE_CONFIG_S3_SECRET_ACCESS_KEY=wrong refused "403" souk_at 1 backup run "$kept" --keep 1
refused "section in config file" souk_at 1 backup run rclone:unknown:shop
[ "$(stored)" = "notes.txt $second $third" ] || fail "after failed runs: $(stored)"
refused "does not list the new backup" faulty lose
! faulty kill > /dev/null 2>&1 || fail "not killed"
[[ $(stored) == *.partial*.partial ]] || fail "no partial uploads: $(stored)"
[ "$(names "$kept")" = "$second $third" ] || fail "listed after failed runs: $(names "$kept")"
[ "$(recorded)" = "$third" ] || fail "a failed run was recorded"
echo "ok - a run that fails is not listed or recorded, and prunes nothing"

FAULT=cold PATH=$folder/faulty:$PATH souk_at 1 backup run "$kept" --keep 2 -o json > "$folder/cold.json" 2> "$folder/cold.err"
[ "$(jq -c '[.pruned, .damaged, .unreadable]' "$folder/cold.json")" = "[[],[],[\"$third\"]]" ] || fail "$(< "$folder/cold.json")"
grep -q "$third does not count.*archived" "$folder/cold.err" || fail "$(< "$folder/cold.err")"
echo "ok - a backup that cannot be read does not count"

export RCLONE_CONFIG_VAULT_TYPE=crypt RCLONE_CONFIG_VAULT_REMOTE=s3:shop/secret
RCLONE_CONFIG_VAULT_PASSWORD=$(rclone obscure right)
export RCLONE_CONFIG_VAULT_PASSWORD
for _ in 1 2; do souk_at 1 backup run rclone:vault: --keep 1 > /dev/null || fail "an encrypted run"; done
[ "$(names rclone:vault:)" = "$(recorded)" ] || fail "listed: $(names rclone:vault:)"
[ "$(rclone cat --count 6 s3:shop/secret)" = RCLONE ] || fail "not one encrypted object"
RCLONE_CONFIG_VAULT_PASSWORD=$(rclone obscure wrong) refused "has no backup" "$bin/souk" backup fetch rclone:vault: "$folder/none"
"$bin/souk" backup fetch rclone:vault: "$folder/fetched" > /dev/null || fail "fetch"
node_start 2 --restore "$folder/fetched"
await "the restored node" 180 node_answers 2
cluster_is 2 'c["skus"] == 60000' > /dev/null || fail "the restored catalogue"
echo "ok - an encrypted backup is restored"

souk_at 1 backup journal rclone:vault: --once > /dev/null 2>&1 || fail "beginning a journal"
souk_at 1 call UpsertLocation '{"location": {"location_id": "after-the-backup"}}' > /dev/null || fail "a location"
souk_at 1 backup journal rclone:vault: --once > /dev/null || fail "resuming the journal"
[ "$(rclone cat s3:shop/secret | grep -ac after-the-backup)" = 0 ] || fail "the journal is not encrypted"
"$bin/souk" backup fetch rclone:vault: "$folder/journaled" > /dev/null || fail "fetch"
node_start 3 --restore "$folder/journaled"
await "the restored node" 180 node_answers 3
[ "$(souk_at 3 backup replay rclone:vault: -o json | jq .locations)" = 1 ] || fail "the replay"
echo "ok - an encrypted journal is replayed"
node_kill 2 3
backup_is 1 .forgotten forget-journal

# A key that can neither create the bucket nor delete in it.
export RCLONE_CONFIG_S3_ACCESS_KEY_ID=tenant RCLONE_CONFIG_VAULT_REMOTE=s3:shop/locked
for number in {1..12}; do
  souk_at 1 location put "store-$number" > /dev/null || fail "a location"
  FAULT=append PATH=$folder/faulty:$PATH backup_is 1 .restore_time archive rclone:vault: --once
done
FAULT=append PATH=$folder/faulty:$PATH backup_is 1 .recorded run rclone:vault:
[ "$(rclone lsf vault: | grep -c partial)" = 1 ] || fail "stored: $(rclone lsf vault:)"
FAULT=append PATH=$folder/faulty:$PATH refused AccessDenied souk_at 1 backup run rclone:vault: --keep 1
FAULT=count PATH=$folder/faulty:$PATH backup_is 1 '.archive_files >= 11' \
  fetch rclone:vault: "$folder/archived" --name "$(names rclone:vault: | cut -d ' ' -f 1)" --until now
[ "$(wc -l < "$folder/calls")" -le 6 ] || fail "the fetch ran rclone $(xargs < "$folder/calls")"
node_start 4 --restore "$folder/archived"
await "the restored node" 180 node_answers 4
souk_at 4 location get store-12 > /dev/null || fail "the last location is not restored"
echo "ok - an encrypted archive works without the rights to create a bucket or delete, and is fetched in bulk"

python -c 'import json, random
for n in range(2000): print(json.dumps({"sku_id": f"L{n}", "name": random.randbytes(100).hex()}))' > "$folder/large.jsonl"
souk_at 1 import catalog "$folder/large.jsonl" > /dev/null 2>&1 || fail "import"
! FAULT=orphan PATH=$folder/faulty:$PATH souk_at 1 backup archive rclone:vault: --once 2> /dev/null || fail "not killed"
await "the upload of the killed archiver" 60 test -e "$folder/orphan.done"
backup_is 1 '.archive_bytes > 100000' verify rclone:vault:
TMPDIR=$folder/absent backup_is 1 .shards verify rclone:vault:
grep -q "were not read" "$folder/out.err" || fail "no warning without scratch space"
echo "ok - an archiver that is killed during an upload leaves a whole file"

newest=$(rclone lsf vault:archive | sort | tail -n 1)
for number in {10..30}; do echo old > "$folder/s3.old" && install -D "$folder/s3.old" "$folder/old/10000000000$number-1000000000000-${newest#*-*-}"; done
rclone copy --s3-no-check-bucket "$folder/old" vault:archive
rm "$folder/calls"
FAULT=count PATH=$folder/faulty:$PATH backup_is 1 '.pruned_archive_files >= 21' run rclone:vault: --keep 1
[ "$(grep -cx delete "$folder/calls")" = 1 ] || fail "pruning ran rclone $(xargs < "$folder/calls")"
! rclone lsf vault:archive | grep -q ^1000 || fail "old files stay"
echo "ok - the archive is pruned in bulk"
