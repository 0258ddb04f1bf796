#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk
# timeout: 600
# all: only
# ci: always
# An ordinary day, a mistake, a drill and a disaster. Backups and the archive bring back any moment of it.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=tests/integration/backup.bash
. "$(dirname "$0")/backup.bash"
cluster_begin "$1"
node_settings="--log-segment-bytes $((1 << 20)) --flush-interval-ms 200"
vault=$folder/vault
began=$(date -u +%FT%TZ)

must() { souk_at "$@" > "$folder/out" 2>&1 || fail "souk ${*:2}: $(tail -n 5 "$folder/out")"; }
says() { must "$1" "${@:3}" -o json && { jq -e "$2" "$folder/out" > /dev/null || fail "souk ${*:3}: $(< "$folder/out")"; }; }
new_key() { souk_at 1 key create --role storefront --name "$1" -o json 2> /dev/null | jq -er .secret > "$folder/$1.key"; }
revoke() { must 1 key revoke "$(souk_at 1 key list -o json | jq -er ".keys[] | select(.name == \"$1\").key_id")"; }
with_key() { souk_at "$1" stock get TEA --api-key-file "$folder/$2.key"; }
receive() { must "$1" stock adjust TEA main +50 --request-id receipt --request-time "$began"; }
offline() { "$bin/souk" backup "$@"; }
fetch() { backup_is 1 "$2" fetch "$vault" "$folder/$1" "${@:3}"; } # DIR CONDITION FLAG...
stored_since() { [[ $(offline list "$vault" -o json | jq -r '.backups[-1].restorable_until') > $1 ]]; }
await_cut() { await "the next cut" 60 stored_since "$(date -u +%FT%T.%3NZ)"; }

# Orders over several shards, until the file `shopping` is gone.
shop() {
  local number hold souk=("$bin/souk" --address "$(addresses)")
  for ((number = 0; number < 2000; number++)); do
    [ -e "$folder/shopping" ] || return 0
    hold=$("${souk[@]}" hold create "S$((number % 40))" "S$((number % 7 + 40))" CUP -o json | jq -er .hold_id) || continue
    "${souk[@]}" hold commit "$hold" --customer "buyer-$((number % 9))" || continue
    ((number % 2)) || "${souk[@]}" hold fulfil "$hold" || true
    sleep 0.1
  done
} > /dev/null 2>&1

cluster_form
must 1 location put main
for sku in TEA CUP OLD; do must 1 sku put $sku --name $sku --price '6.00 EUR'; done
must 1 stock set TEA main 100
must 1 stock set CUP main 100000
for name in ada bob cy eve; do must 1 customer put $name tier=gold; done
new_key first
new_key spare
backup_is 1 .restore_time archive "$vault" --once
oldest=$(names "$vault")

"$bin/souk" --address "$(addresses)" backup archive "$vault" --interval 500ms 2> "$folder/archiver.log" &
archiver=$!
{ echo sku_id,name && seq -f 'S%g,shirt' 0 2999; } > "$folder/catalog.csv"
{ echo sku_id,location_id,on_hand && seq -f 'S%g,main,5000' 0 49; } > "$folder/stock.csv"
for kind in catalog stock; do must 1 import $kind "$folder/$kind.csv"; done
touch "$folder/shopping"
shop &
shopper=$!
new_key second
revoke first
must 2 sku put TEA --price '7.50 EUR'
must 2 sku put OLD --state retired
must 2 delivery put PO-1 TEA main 5 --expected 2199-01-01
must 3 events record view TEA CUP --visitor phone
must 3 customer link eve phone
must 3 hold create TEA:2 --owner cart --ttl 30m
receive 3
await_cut
must 1 shard split 5
must 1 shard split 2
backup_is 2 .recorded run "$vault"
must 1 shard remove-replica 3 1 --yes
node_kill 2
node_up 2
must 3 shard add-replica 3 1
await_cut
kill -9 $archiver
wait $archiver 2> /dev/null || true
must 1 shard split "$(souk_at 1 cluster status -o json | jq '[.shards[].shard_id | select(. < 1000000)] | max')"
rm "$folder/shopping"
wait $shopper
for node in 1 2 3; do node_stop $node && node_up $node; done
purchases_arrived() { exported 1 > "$folder/one.state" && sleep 1 && exported 2 > "$folder/day.state" && cmp "$folder"/{one,day}.state; }
await "the last purchases" 60 purchases_arrived
backup_is 3 .restore_time archive "$vault" --once
before_mistake=$(jq -r .restore_time "$folder/out.json")
! grep -q warning "$folder/archiver.log" "$folder/out.err" || fail "the archive has a gap"
[ "$(names "$vault" | wc -w)" = 2 ] || fail "the archiver took another backup: $(names "$vault")"
grep -q buyer-2 "$folder/day.state" || fail "nobody has ordered"

fetch day '.archive_files > 3' --name "$oldest" --until now
node_up 4 --restore "$folder/day"
exports_as 4 "$folder/day.state"
receive 4
says 4 '.on_hand == 150' stock get TEA main
with_key 4 second > /dev/null || fail "the new key is gone"
refused UNAUTHENTICATED with_key 4 first
echo "ok - the oldest backup and the archive restore the day, across splits, a move and restarts"

# Node 4 is now a drill that someone has left with the real location.
must 4 sku put DRILL
backup_is 4 .restore_time archive "$vault" --once
backup_is 4 '.pruned | length == 1' run "$vault" --keep 1
[[ $(names "$vault") == "$oldest "*" "*" "* ]] && fail "the drill kept two backups: $(names "$vault")"
[[ $(names "$vault") == "$oldest "*" "* ]] || fail "the drill pruned the real backups: $(names "$vault")"

must 1 sku delete OLD
must 1 stock set TEA main 2
must 1 customer put late
backup_is 1 .restore_time archive "$vault" --once
must 1 customer erase eve --yes
must 1 customer consent ada personalization withdrawn
revoke second
exported 1 > "$folder/last.state"
backup_is 1 .restore_time archive "$vault" --once
node_kill 1 2 3
backup_is 4 '.pruned | length == 1' run "$vault" --keep 1
node_kill 4
rm -r "$folder"/node[234]

refused "ran side by side" offline fetch "$vault" "$folder/guess"
fetch last '.timeline == "original"' --timeline original
node_up 2 --restore "$folder/last"
exports_as 2 "$folder/last.state"
node_kill 2
refused "past time" offline fetch "$vault" "$folder/guess" --until 2199-01-01T00:00:00Z
echo "ok - a drill has its own timeline, prunes no other, and makes a restore ask"

fetch earlier ".restore_time == \"$before_mistake\" and .privacy_time > .restore_time" --timeline original --until "$before_mistake"
node_flags() { [ "$1" -gt 7 ] || echo "--name n$1 --peer-port $((7500 + $1)) --join $loopback:7505,$loopback:7506"; }
printf 'apiVersion: souk.dev/v1\nkind: Cluster\nspec:\n  replicationFactor: 3\n  nodes: [{name: n5}, {name: n6}, {name: n7}]\n' > "$folder/cluster.yaml"
for node in 5 6 7; do node_start $node --restore "$folder/earlier" --manifest "$folder/cluster.yaml"; done
for node in 5 6 7; do await "node $node to answer" 60 node_answers $node; done
grep -q "restore_time=\"\?$before_mistake" "$folder/node5.log" || fail "soukd does not print the time"
says 5 '.on_hand == 150' stock get TEA main
must 6 sku get OLD
refused NOT_FOUND souk_at 7 customer get late
refused NOT_FOUND souk_at 7 customer get eve
refused UNAUTHENTICATED with_key 5 second
says 6 .customer.consent.personalizationWithdrawn call GetCustomer '{"customerId": "ada"}'
visitor_is_erased() { exported 5 > "$folder/earlier.state" && ! grep -E '"(phone|eve)"' "$folder/earlier.state"; }
grep -q '"phone"' "$folder/day.state" || fail "the visitor was never there"
await "the erasure of the linked visitor" 30 visitor_is_erased
diff <(grep -Ev '"(phone|eve|ada)"' "$folder/day.state") <(grep -v '"ada"' "$folder/earlier.state") >&2 || fail "the day differs"
audited 5
# shellcheck disable=SC2046
await "equal replicas" 60 verified 5 $(shard_ids 5)
echo "ok - a cluster returns to before a mistake, with the later erasures, withdrawals and revocations"

# That cluster is now the real one, and the drill's files are deleted. It then has to go back further.
drill=$(offline list "$vault" -o json | jq -r '.backups[-1].timeline')
find "$vault" -name "*-$drill*" -delete
must 5 customer erase ada --yes
must 5 key revoke "$(souk_at 5 key list -o json | jq -er '.keys[] | select(.name == "spare").key_id')"
backup_is 5 .restore_time archive "$vault" --once
must 5 customer erase bob --yes
backup_is 5 .restore_time archive "$vault" --once
node_kill 5 6 7
fetch again '.timeline == "original"' --until "$before_mistake"
node_up 9 --restore "$folder/again"
for name in ada bob eve; do refused NOT_FOUND souk_at 9 customer get $name; done
refused UNAUTHENTICATED with_key 9 spare
must 9 customer get cy
node_kill 9
echo "ok - a second return to the old timeline has the erasures and revocations of the new one"

files=("$vault"/archive/*-0000000000000000*.archive)
backup_is 1 '.archive_files > 0' verify "$vault" --timeline original
mv "${files[1]}" "$folder/aside"
refused "is missing" offline verify "$vault" --timeline original
refused "lacks the changes" offline fetch "$vault" "$folder/gap" --name "$oldest" --until now
[ ! -e "$folder/gap/backup.souk" ] || fail "a failed fetch can be restored"
mv "$folder/aside" "${files[1]}"
truncate -s -1 "${files[-2]}"
refused "truncated" offline verify "$vault" --timeline original
refused "truncated" offline fetch "$vault" "$folder/short" --timeline original
fetch before-damage '.privacy_time == .restore_time' --timeline original --until "$(date -ud "@$(basename "${files[-3]}" | sed -E 's/(.{10})(...).*/\1.\2/')" +%FT%T.%3NZ)"
grep -q "damaged and left out" "$folder/out.err" || fail "no warning of the damaged file: $(< "$folder/out.err")"
fetched=("$folder"/last/archive/*.archive)
rm "${fetched[-2]}"
refused "lacks the changes" timeout 60 "$bin/soukd" --dir "$folder/node8" --restore "$folder/last" --no-serve
refused "after that time" timeout 60 "$bin/soukd" --dir "$folder/node8" --restore "$folder/last" --no-serve --until "$began"
refused "session_gap_s" timeout 60 "$bin/soukd" --dir "$folder/node8" --restore "$folder/day" --no-serve --session-gap-s 99
echo "ok - a missing or damaged file, or another setting, stops verify, fetch and the restore"
