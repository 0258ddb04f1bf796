#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 400
# all: only
# releases: 0.2
# Streams and imports that run across a restore, from this release and from 0.2.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/cluster.bash"
old=$("$(dirname "$0")/../lib/released.sh" "$1" 0.2) || skip "release 0.2 cannot be built"
cluster_begin "$1"
new=$bin
node_settings="--log-segment-bytes $((2 << 20))"

souk() { souk_at 1 "$@"; }
on_hand_is() { souk stock get "$1" -o json | grep -q "\"on_hand\": $2,"; }
named() { souk sku get "$1" -o json | grep -q "\"name\": \"$2\""; }
follow() { # BIN stock|sku SOURCE: streams SOURCE.csv in the background
  "$1/souk" --address "$(address 1)" "$2" stream "$folder/$3.csv" --source "$3" --follow \
    --outage 120s -o json > "$folder/$3.out" 2> "$folder/$3.err" &
}
add() { echo "$2,a,$3" >> "$folder/$1.csv"; } # SOURCE SKU DELTA
restore() {
  node_kill 1
  rm -r "$folder/node1"
  node_up 1 --restore "$folder/$1"
}
ended() { ! kill -0 "$1"; }
resumed() { grep -q resuming "$folder/$1.err"; }
finished() { kill -INT "$1" && wait "$1" && grep -q '"complete": true' "$folder/$2.out"; }
failed_loudly() { ! wait "$1" && grep -q "${3:-SEQUENCE_GAP}" "$folder/$2.err"; }

bin=$old node_up 1
souk location put a > /dev/null
for source in new old unknown quiet; do
  souk sku put "$source" --name "$source" > /dev/null
  echo sku_id,location_id,delta > "$folder/$source.csv"
done
printf 'sku_id,name\nC1,first\n' > "$folder/erp.csv"
for source in new old quiet; do add "$source" "$source" +1; done
follow "$new" stock new && sender=$!
follow "$old" stock old && old_sender=$!
follow "$new" sku erp && catalogue=$!
souk stock stream "$folder/quiet.csv" --source quiet > /dev/null
await "the first rows" 20 eval 'on_hand_is new 1 && on_hand_is old 1 && named C1 first'
souk backup create "$folder/first" > /dev/null 2>&1
for source in new old unknown quiet; do add "$source" "$source" +10; done
echo C2,second >> "$folder/erp.csv"
follow "$old" stock unknown && unknown_sender=$!
souk stock stream "$folder/quiet.csv" --source quiet > /dev/null 2>&1
follow "$old" stock quiet && quiet_sender=$!
await "the second rows" 20 eval 'on_hand_is new 11 && on_hand_is old 11 && on_hand_is unknown 10 &&
  named C2 second && resumed quiet'

restore first
await "the lost rows to be resent" 30 eval 'on_hand_is new 11 && named C2 second'
for source in new old unknown; do add "$source" "$source" +100; done
await "the third row" 20 on_hand_is new 111
kill -INT "$quiet_sender"
await "the senders of 0.2 to be refused" 30 ended "$quiet_sender"
kill -INT "$old_sender" "$unknown_sender" 2> /dev/null || true
failed_loudly "$old_sender" old || fail "a sender of 0.2: $(cat "$folder"/old.{out,err})"
failed_loudly "$unknown_sender" unknown || fail "a source that the backup lacks: $(cat "$folder"/unknown.{out,err})"
failed_loudly "$quiet_sender" quiet || fail "a sender with nothing to send: $(cat "$folder"/quiet.{out,err})"
on_hand_is old 1 || fail "rows after a gap were applied"
for source in old unknown quiet; do
  "$old/souk" --address "$(address 1)" stock stream "$folder/$source.csv" --source "$source" > /dev/null 2>&1 ||
    fail "resending $source"
done
{ on_hand_is old 111 && on_hand_is unknown 110 && on_hand_is quiet 11; } || fail "the stock after resending"
echo "ok - after a backup of 0.2 is restored, rows are resent or the sender fails"

follow "$old" stock old && old_sender=$!
add old old +1000
await "a row before the crash" 20 on_hand_is old 1111
node_kill 1
node_up 1
add old old +1
await "a row after the crash" 30 on_hand_is old 1112
finished "$old_sender" old || fail "a crash of a restored store: $(cat "$folder/old.err")"
echo "ok - a sender of 0.2 resumes after a crash of the restored store"

souk shard split 1 > /dev/null 2>&1 || fail "shard split"
souk backup create "$folder/second" > /dev/null 2>&1
add new new +1000
echo C1,renamed >> "$folder/erp.csv"
await "rows after the second backup" 30 eval 'on_hand_is new 1111 && named C1 renamed'
for backup in second first; do
  restore "$backup"
  await "the rows after restoring $backup" 30 eval 'on_hand_is new 1111 && named C1 renamed && named C2 second'
done
{ finished "$sender" new && finished "$catalogue" erp; } || fail "the senders: $(cat "$folder"/{new,erp}.err)"
echo "ok - the same senders follow a split and two more restores"

# The same write at the same distance from the same backup.
for units in 5 6; do
  restore first
  souk stock set new a $units -o json | grep '"etag"' > "$folder/etag$units"
done
! cmp -s "$folder"/etag{5,6} || fail "two restores of one backup issue the same etag"
echo "ok - etags of one restore do not come up in the next"

rows=20000
{ echo sku_id,name && seq -f 'I%.0f,item' $rows; } > "$folder/items.csv"
{ echo sku_id,location_id,delta && yes unknown,a,1 | head -n $rows; } > "$folder/long.csv"
"$new/souk" --address "$(address 1)" stock stream "$folder/long.csv" --source long --batch 2 > "$folder/long.out" 2>&1 &
sender=$!
"$new/souk" --address "$(address 1)" import catalog "$folder/items.csv" --batch 2 > "$folder/import.err" 2>&1 &
importer=$!
await "the import to begin" 20 named I50 item
restore first
{ wait "$sender" && on_hand_is unknown $rows; } || fail "a stream without --follow: $(cat "$folder/long.out")"
echo "ok - a stream without --follow resends too"
failed_loudly "$importer" import || fail "an import across a restore: $(cat "$folder/import.err")"
souk import catalog "$folder/items.csv" > /dev/null 2>&1 || fail "the import, again"
[ "$(souk sku list -o jsonl | grep -c '"item"')" = $rows ] || fail "rows of the import are missing"
echo "ok - an import across a restore fails, and running it again completes it"

restore first
for source in new quiet; do souk stock stream "$folder/$source.csv" --source $source > /dev/null 2>&1; done
follow "$new" stock new && sender=$!
follow "$new" stock quiet && quiet_sender=$!
follow "$new" sku erp && catalogue=$!
follow "$old" stock old && old_sender=$!
add new new +1
await "the senders" 30 eval 'on_hand_is new 1112 && on_hand_is old 1112 && named C1 renamed && resumed quiet'
node_kill 1
rm -r "$folder/node1"
node_up 1
await "the senders to notice the empty store" 30 eval "ended $sender && ended $quiet_sender && ended $catalogue"
{ failed_loudly "$sender" new BAD_TOKEN && failed_loudly "$quiet_sender" quiet BAD_TOKEN &&
  failed_loudly "$catalogue" erp "was replaced"; } || fail "a replaced store: $(cat "$folder"/{new,quiet,erp}.err)"
await "a warning about the sender of 0.2" 30 grep -q 'skips updates.*source="\?old' "$folder/node1.log"
kill -INT "$old_sender"
wait "$old_sender" || true
souk location put a > /dev/null
souk sku put new --name new > /dev/null
souk stock stream "$folder/new.csv" --source new > /dev/null 2>&1
on_hand_is new 1112 || fail "the rows, sent again to the empty store"
echo "ok - senders fail when another store takes the address, and running them again sends all rows"
