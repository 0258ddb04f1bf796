#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 180
# all: only
# An operator's mistakes: a shortened retention and a wrong price, across a split, a failover and a restore.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/cluster.bash"
cluster_begin "$1"
node_settings="--audit-log $folder/audit.jsonl"
cluster_form
node=2
souk() { souk_at $node "$@" < /dev/null; }
is() { # JQ-EXPRESSION COMMAND...
  souk "${@:2}" -o json | jq -e "$1" > /dev/null
}
movements() { is "(.movements // [] | length) == $1" call ListMovements '{"skuId": "MUG"}'; }
begins() { souk limit list -o json | jq -r '.limits[] | select(.name == "ledger_retention_s") | .effective_time'; }
struck() { is '[.periods[].price] == ["89.00"] and .lowest_price == "89.00"' price history MUG; }

{
  souk location put main
  for price in 89.00 0.89 89.00; do souk sku put MUG --price "$price EUR"; done
  for units in 5 6; do souk stock set MUG main $units; done
  souk events record view MUG --customer ada
} > /dev/null

is '.older_movements == 2 and .count_complete' limit set ledger_retention_s 18m --dry-run 2> "$folder/said" || fail "the preview"
grep -q '18 minutes' "$folder/said" || fail "the unit is not spelled out"
is '.older_events == 1' limit set event_retention_s 7 --dry-run || fail "the preview of events"
is '.older_movements == 0' limit set ledger_retention_s 30d --dry-run || fail "the preview of a long retention"
if echo n | script -qec "$bin/souk --address $(address 2) limit set ledger_retention_s 1" /dev/null > "$folder/said"; then
  fail "a refusal at the terminal succeeded"
fi
grep -q 'nothing was changed' "$folder/said" || fail "no question at the terminal"
[ "$(begins)" = null ] || fail "a preview or a refusal set the limit"
echo "ok - a retention is previewed and confirmed"

for name in ledger event; do is '.effective_time != null' limit set ${name}_retention_s 1 || fail "no delay"; done
first=$(begins)
strike=(price strike MUG '0.89 EUR' --reason typo)
once=(--request-id once --request-time "$(date -u +%FT%TZ)")
for _ in 1 2; do souk "${strike[@]}" "${once[@]}" > /dev/null; done
souk "${strike[@]}" 2>&1 | grep -q 'no such past price' || fail "a second strike"
jq -se 'any(.sku_id == "MUG" and .price == "0.89 EUR" and .reason == "typo")' "$folder/audit.jsonl" > /dev/null || fail "no audit record"
for shard in 1 2 3 4; do souk shard split $shard > /dev/null; done
node_kill 1
await "the history after a failover" 30 struck
echo "ok - a struck price stays struck, and is audited"

sleep 8 # twice as long as a deletion takes to begin
await "the movements" 10 movements 2
is '.events | length == 1' call ListEvents '{}' || fail "events were deleted during the delay"
souk customer erase ada --yes > /dev/null 2>&1 || true # the node that is down cannot confirm
is '.events // [] | length == 0' call ListEvents '{}' || fail "an erasure was delayed"
echo "ok - only erasures delete during the delay"

souk backup create "$folder/backup" > /dev/null
node_kill 2 3
node=4
node_up 4 --restore "$folder/backup"
struck || fail "the restored history"
movements 2 || fail "the restored ledger"
[[ $(begins) != null && $(begins) > $first ]] || fail "the restore did not restart the delay"
souk limit set ledger_retention_s 1 --now > /dev/null
await "the deletion" 60 movements 0
echo "ok - a restore restarts the delay, and --now ends it"
