#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk
# timeout: 600
# all: only
# ci: always
# Every volume is destroyed under load. A backup and its journal bring the orders back.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=tests/integration/python.bash
. "$(dirname "$0")/python.bash"
# shellcheck source=tests/integration/backup.bash
. "$(dirname "$0")/backup.bash"
cluster_begin "$1"
node_settings="--log-segment-bytes $((2 << 20))"
vault=$folder/vault
export SOUK_FOLDER=$folder SOUK_BIN=$bin

step() { SOUK_STEP=$1 python_with journal_drill.py "${@:2}"; }
fetch() { "$bin/souk" backup fetch "$vault" "$folder/$1" "${@:2}" > /dev/null || fail "backup fetch"; }

cluster_form
SOUK_ADDRESS=$(addresses) step disaster 1 2 3
rm -r "$folder"/node[123]
! cut -d ' ' -f 2- "$vault"/journal/*.journal | jq -r '.page // empty' | base64 -d | grep -aq customer- || fail "a clear id is in the journal"
fetch oldest --name "$(names "$vault" | cut -d ' ' -f 1)"
fetch newest
segments=("$vault"/journal/*.journal)

node_up 4 --restore "$folder/oldest"
step closed 4
refused "replay first" souk_at 4 backup journal "$vault" --once
refused "no journal of the restored backup" souk_at 4 backup replay "$folder/elsewhere"
mv "${segments[2]}" "$folder/aside"
refused "are missing" souk_at 4 backup replay "$vault"
refused "missing" "$bin/souk" backup verify "$vault" --name "$(names "$vault" | cut -d ' ' -f 1)"
head -n -1 "$folder/aside" > "${segments[2]}"
refused "damaged or truncated" souk_at 4 backup replay "$vault"
sed '1s/:/: /' "$folder/aside" > "${segments[2]}"
refused "damaged or truncated" souk_at 4 backup replay "$vault"
mv "$folder/aside" "${segments[2]}"
SOUK_ADDRESS=$(address 4) step interrupted 4
node_up 4
step closed 4
backup_is 4 '.replayed and .gaps == [] and .revoked_keys == 1' replay "$vault"
backup_is 4 '.replayed | not' replay "$vault"
step restored 4
audited 4
node_kill 4
echo "ok - an older backup catches up, through gaps that are repaired and a crash"

node_up 12 --restore "$folder/oldest"
rivals=()
for rival in 1 2 3; do
  souk_at 12 backup replay "$vault" > "$folder/rival$rival" 2>&1 &
  rivals[rival]=$!
done
for rival in 1 2 3; do
  wait "${rivals[rival]}" || grep -q "awaits no journal" "$folder/rival$rival" || fail "$(< "$folder/rival$rival")"
done
step restored 12
audited 12
node_kill 12
echo "ok - three replays at once apply each change once"

node_up 11 --restore "$folder/oldest"
souk_at 11 call UpsertSku '{"sku": {"sku_id": "RIVAL", "aliases": ["NEW"]}}' > /dev/null || fail "UpsertSku"
refused "SKU NEW cannot be" souk_at 11 backup replay "$vault"
backup_is 11 'any(.gaps[]; contains("a stock movement of SKU NEW")) and .movements > 20' replay "$vault" --accept-gaps
audited 11
node_kill 11
echo "ok - a change that cannot be applied is reported, and skipped only on request"

node_flags() { [ "$1" -gt 7 ] || echo "--name n$1 --peer-port $((7500 + $1)) --join $loopback:7505,$loopback:7506"; }
printf 'apiVersion: souk.dev/v1\nkind: Cluster\nspec:\n  replicationFactor: 3\n  nodes: [{name: n5}, {name: n6}, {name: n7}]\n' > "$folder/cluster.yaml"
for node in 5 6 7; do node_start $node --restore "$folder/newest" --manifest "$folder/cluster.yaml"; done
for node in 5 6 7; do await "node $node to answer" 60 node_answers $node; done
step closed 7
backup_is 5 '.replayed and .gaps == [] and .order_changes > 0' replay "$vault"
step restored 7
audited 6
backup_is 5 .complete_time journal "$vault" --once
step trade 5
backup_is 5 '.changes > 0' journal "$vault" --once
# shellcheck disable=SC2046
await "equal replicas" 60 verified 5 $(shard_ids 5)
node_kill 5 6 7
echo "ok - a backup that was taken under load is restored onto a cluster"

node_up 8 --restore "$folder/newest"
refused "later journal" souk_at 8 backup replay "$vault"
backup_is 8 '.gaps | length == 1' replay "$vault" --accept-gaps
step unmixed 8
node_kill 8
fetch second
node_up 9 --admin-listen "$loopback" --admin-port 0 --restore "$folder/second"
backup_is 9 '.gaps == []' replay "$vault"
step traded 9
audited 9
echo "ok - a second disaster does not mix the timelines"

backup_is 9 .complete_time journal "$vault" --once
segments=("$vault"/journal/*.journal)
: > "${segments[-1]}"
backup_is 9 .complete_time journal "$vault" --once
grep -q "has a gap" "$folder/out.err" || fail "the shipper passed a damaged segment silently"
old=$vault/journal/1000000000000-$(basename "${segments[-1]}" | cut -d - -f 2-)
cp "${segments[0]}" "$old"
backup_is 9 '.pruned_segments == 1' run "$vault" --keep 9
[ -e "${segments[0]}" ] || fail "a segment of another timeline is pruned"
[ ! -e "$old" ] || fail "a segment from before the oldest backup stays"
metric() { curl -s --noproxy '*' "http://$loopback:$(port 9 admin)/metrics" | awk '$1 == "souk_journal_shipped_timestamp_seconds" { print $2 }'; }
[ "$(metric)" -gt $(($(date +%s) - 60)) ] || fail "the metric is $(metric)"
fetch third
node_up 10 --restore "$folder/third"
backup_is 10 .forgotten forget-journal
step traded 10
backup_is 9 .forgotten forget-journal
[ "$(metric)" = 0 ] || fail "a forgotten journal still has an age"
echo "ok - the journal begins again after a gap, is pruned, and can be switched off"
