#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk souk_faults
# timeout: 180
# all: only
# Steps of the system clock: brief ones leave nothing, a lasting one is followed, and a store whose
# time is ahead can be repaired.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/cluster.bash"
cluster_begin "$1"
for node in 1 2 3 4; do faults_begin $node; done
cluster_form
at=1

souk() { souk_at "$at" "$@"; }
held() { souk hold create "$@" -o json | jq -r .hold_id; }
quoted() { souk price quote "$@" --for-hold -o json | jq -r .quote_token; }
gauge() { curl -sf "http://127.0.0.1:$(port "$at" admin)/metrics" | awk -v name="$1" '$1 == name { print $2 }'; }
gauge_within() { [ "$(gauge "$1")" -ge "$2" ] && [ "$(gauge "$1")" -le "$3" ]; }
clocks() { for node in "${@:2}"; do faults_set "$node" "$1" 0; done; }
from_now() { echo $(($(date -d "$1" +%s) - $(date +%s))); }

stock_up() {
  souk location put a
  for sku in CUP JUG MUG POT TEA; do souk sku put $sku --price '9.00 EUR' && souk stock set $sku a 50; done
} > /dev/null

writes() {
  souk stock adjust MUG a +2
  souk hold release "$(held CUP JUG POT)"
  souk events record view MUG --customer ada
} > /dev/null

time_is_right() {
  souk hold release "$(held CUP --quote "$(quoted CUP)")" > /dev/null || fail "$1: a fresh quote fails"
  souk stock set MUG a 45 --occurred "$(date -u +%FT%T.%3NZ)" > /dev/null
  [ "$(souk stock get MUG -o json | jq '.levels[0].on_hand')" = 45 ] || fail "$1: a dated count of 45 does not leave 45"
  for time in $(souk cluster status -o json | jq -r '.shards[].log_time // empty'); do
    [ "$(from_now "$time")" -le 2 ] || fail "$1: log time is $time"
  done
}

stock_up
cart=$(held CUP --ttl 1h)
for step in 7200 -7200; do
  clocks $step 1 2 3
  await "the step to show" 10 gauge_within souk_clock_step_seconds $step $step
  writes
  token=$(quoted CUP)
  clocks 0 1 2 3
  souk hold create CUP --quote "$token" > /dev/null || fail "a quote from during a step of $step s fails"
  time_is_right "after a step of $step s"
  await "the step to end" 10 gauge_within souk_clock_step_seconds 0 0
done
[ "$(souk hold get "$cart" -o json | jq -r .state)" = held ] || fail "a hold expired early"
grep -q "the system clock has stepped" "$folder/node1.log" || fail "nothing warns of a step"
echo "ok - a brief step on every node leaves nothing behind"

clocks 7200 1 2 3
node_kill 1 2 3
for node in 1 2 3; do node_start $node; done
await "node 1 to answer" 30 node_answers 1
writes
clocks 0 1 2 3
time_is_right "after a restart during a step"
echo "ok - nor does a restart during the step"

node_stop 3
clocks 7200 3
rm "$folder/node3/clock" # as after a reboot
node_up 3
lead_stock 1
await "the skew to show" 20 gauge_within souk_clock_skew_seconds 7190 7210
echo "ok - a node with a wrong clock shows as skew"

at=3
for error in 7200 -7200; do
  node_stop 3
  clocks $error 3
  node_up 3 --clock-step-wait-s 0
  await "node 3 to see its error" 20 gauge_within souk_clock_error_seconds $((error - 10)) $((error + 10))
  souk status | grep -q "node 3: CLOCK_WRONG" || fail "souk status does not name the wrong node"
  time_is_right "through a node that is wrong by $error s"
  souk backup create "$folder/backup$error" > /dev/null
  made=$(from_now "$(souk backup verify "$folder/backup$error" -o json | jq -r .create_time)")
  ((made > -60 && made <= 2)) || fail "a backup through a node that is wrong by $error s is dated $made s from now"
done
echo "ok - a node with a wrong clock answers with the time of the others"

at=1
cart=$(held CUP --ttl 15m)
clocks 7200 1
await "the step to show" 10 gauge_within souk_clock_step_seconds 7200 7200
for node in 1 2 3; do node_stop $node; done
node_up 1 --recover
writes
[ "$(souk hold get "$cart" -o json | jq -r .state)" = held ] || fail "a recovery followed a brief step"
echo "ok - nor does a recovery follow a brief step"

recovered=$(wc -l < "$folder/node1.log")
is_new_cluster() { tail -n "+$((recovered + 1))" "$folder/node1.log" | grep "the cluster has changed"; }
souk cluster init > /dev/null 2>&1
await "the new cluster" 20 is_new_cluster
node_start 2 --join "$(peer_address 1)"
await "the old node to refuse" 20 grep -q "join it with an empty directory" "$folder/node2.log"
! wait "${node_pid[2]}" || fail "a node of the old cluster started"
echo "ok - a directory of the old cluster does not start with the new one as its seed"

at=4
node_up 4 --clock-step-wait-s 2
stock_up
cat > "$folder/shop.yaml" << EOF
apiVersion: souk.dev/v1
kind: Merchandising
spec:
  promotions:
    - {name: once, percent: 10, limitPerCustomer: 1}
EOF
souk apply -f "$folder/shop.yaml" > /dev/null
souk cluster init > /dev/null 2>&1
clocks $((20 * 3600)) 4
await "the step to be followed" 20 grep -q "following a step" "$folder/node4.log"
writes
cart=$(held CUP JUG POT --ttl 1h --owner ada)
[ "$(from_now "$(souk hold get "$cart" -o json | jq -r .expire_time)")" -gt $((20 * 3600)) ] ||
  fail "a lasting step is not followed"
echo "ok - a step that lasts is followed"

souk customer link ada cookie > /dev/null
{ souk sku put CUP --lot-tracking lots && souk stock adjust CUP a +2 --lot L1 --expires 2200-01-01; } > /dev/null
order=$(held CUP:2 JUG --quote "$(quoted CUP:2 JUG --customer ada)")
{ souk hold commit "$order" && souk hold fulfil "$order" CUP:1 && souk shard split 1; } > /dev/null
await "the split" 20 cluster_is 4 "len(c['shards']) == 7 and all(s['from_leader'] for s in c['shards'])"
clocks 0 4
await "log time to be ahead" 30 gauge_within souk_log_time_ahead_seconds $((19 * 3600)) $((21 * 3600))
grep -q "rewind-time" "$folder/node4.log" || fail "the log does not name the repair"
{ souk status || echo "exit $?"; } | grep -Pzq "LOG_TIME_AHEAD.*rewind-time(.*\n)*exit 3" || fail "souk status does not name the repair"
{ souk hold create CUP --quote "$(quoted CUP)" 2>&1 || true; } | grep -q QUOTE_EXPIRED || fail "the store is not ahead"

facts() {
  souk stock list -o json | jq -c '[.levels[] | [.sku_id, .on_hand, .held, .committed]] | sort'
  for sku in CUP JUG MUG POT; do souk stock movements $sku -o json | jq -c '[.movements[].reason]'; done
  souk hold get "$order" -o json | jq -c '[.state, .lines, .prices]'
  souk price redemptions --customer ada -o json | jq -c '[.redemptions[].hold_id]'
  souk price quote TEA --customer ada -o json | jq -c '[.prices[].promotion]'
  souk customer export ada -o json | jq -c '[.events[] | [.kind, .sku_id]]'
  souk stock lots -o json | jq -c .lots
  souk stock audit
}

times_ahead() {
  {
    souk stock list -o json && souk sku list -o json && souk stock movements CUP -o json &&
      souk hold get "$order" -o json | jq 'del(.expire_time)' && souk price redemptions --customer ada -o json &&
      souk customer export ada -o json | jq .events && souk customer persona ada -o json
  } | jq -r '.. | strings | select(test("^20[0-9-]{8}T"))' | while read -r time; do
    [ "$(from_now "$time")" -le 2 ] || echo "$time"
  done
}

facts > "$folder/before.txt"
[ -n "$(times_ahead)" ] || fail "no stored time is ahead"
souk backup create "$folder/backup" > /dev/null
node_stop 4
for repair in --recover "--restore $folder/backup"; do
  # shellcheck disable=SC2086
  { timeout 20 "$bin/soukd" --dir "$folder/node4" $repair --no-serve --rewind-time "$(date -ud '20 hours' +%FT%TZ)" 2>&1 || true; } |
    grep -q "clock says" || fail "${repair%% *} rewinds to a clock that is behind"
  # shellcheck disable=SC2086
  node_up 4 $repair --rewind-time "$(date -ud '5 minutes ago' +%FT%RZ)"
  node_stop 4
  node_up 4
  facts | diff -u "$folder/before.txt" - >&2 || fail "$repair changed more than times"
  [ -z "$(times_ahead)" ] || fail "$repair left times ahead: $(times_ahead)"
  left=$(from_now "$(souk hold get "$cart" -o json | jq -r .expire_time)")
  ((left > 3500 && left <= 3600)) || fail "after $repair a hold of an hour has $left s"
  writes
  time_is_right "after $repair"
  { souk hold commit "$cart" && souk hold fulfil "$order" && souk stock audit; } > /dev/null ||
    fail "holds cannot go on after $repair"
  node_stop 4
  rm -r "$folder/node4"
  echo "ok - ${repair%% *} --rewind-time repairs a store whose time is ahead"
done
