#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# timeout: 300
# all: only
# Links, consent and erasure complete by themselves after the visitor's shard was down.
# shellcheck source=cluster.bash
. "$(dirname "$0")/cluster.bash"
cluster_begin "$1"
lonely=6 # a customer shard that gets a single replica, on node 3

quietly() { souk_at 1 "$@" > "$folder/out" 2>&1 || fail "souk $*: $(cat "$folder/out")"; }
says() { souk_at 1 "${@:2}" 2>&1 | tee /dev/stderr | grep -E "$1"; } # PATTERN WORD...
times_out() { # WORD...
  souk_at 1 "$@" --deadline 2s > "$folder/out" 2>&1 && fail "souk $* did not wait"
  grep -q OUTCOME_UNKNOWN "$folder/out" || fail "souk $*: $(cat "$folder/out")"
}
on_lonely() { grep -qE "\"shardId\": *\"$lonely\"" "$folder/out"; }
restart_all() {
  node_kill 1 2
  for node in 1 2 3; do node_start $node; done
}
found() { python "$(dirname "$0")/canary.py" ann "$folder"/node*; }

cluster_form
quietly shard split 5
for n in $(seq 100); do
  visitor=canary-ann-id-$n
  quietly call RecordEvents "{\"events\": [{\"eventId\": \"e\", \"visitorId\": \"$visitor\",
    \"kind\": \"EVENT_KIND_SEARCH\", \"detail\": \"canary-ann-query\"}]}"
  on_lonely && break
  quietly customer erase "$visitor" --visitor --yes
done
for n in $(seq 100); do
  customer=c$n
  quietly call GetPersona "{\"customerId\": \"$customer\"}"
  on_lonely || break
done
lead 3 $lonely
quietly shard remove-replica $lonely 1 --yes
quietly shard remove-replica $lonely 2 --yes
quietly events record search --customer "$customer" --profile mia --detail canary-ann-query
quietly customer prefer "$customer" canary-ann-id 'brand = x'

node_stop 3
await "the customer's shard" 60 says PROFILE customer persona "$customer"
times_out customer link "$customer" "$visitor"
restart_all
await "the link" 60 says "LINK +$visitor" customer persona "$customer"
echo "ok - a link that was cut off completes after a restart"

printf 'customer_id,personalization_consent,evidence_consent\n%s,no,no\n' "$customer" > "$folder/consent.csv"
quietly import customers "$folder/consent.csv"
await "the consent" 60 says personalization_withdrawn customer insights "$visitor" --visitor
echo "ok - imported consent reaches the visitor"

quietly shard split $lonely
await "the export" 60 says '"event_count": *2' customer export "$customer" -o json
echo "ok - the link outlives a split"

[ -n "$(found)" ] || fail "the search does not find the customer's data"
node_stop 3
await "the customer's shard" 60 says PROFILE customer persona "$customer"
erase=(customer erase "$customer" --yes --request-id e1 --request-time "$(date -u +%FT%TZ)")
times_out "${erase[@]}"
restart_all
await "the erasure" 60 says NOT_FOUND customer export "$visitor" --visitor
await "the proof" 60 says 'events_removed +2' "${erase[@]}"
quietly customer purge --timeout 120s
[ -z "$(found)" ] || fail "the customer's data is still in $(found)"
echo "ok - an erasure that was cut off completes, and the purge covers the whole persona"
