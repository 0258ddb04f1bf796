#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 300
# all: only
# releases: 0.2
# Orders and streams after a recovery that lost a shard, by this release and by 0.2.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/cluster.bash"
old=$("$(dirname "$0")/../lib/released.sh" "$1" 0.2) || skip "release 0.2 cannot be built"
cluster_begin "$1"
new=$bin
node_settings="--log-segment-bytes $((2 << 20))"

souk() { souk_at 3 "$@"; }
value() { python -c 'import json, sys; c = json.load(sys.stdin); print(eval(sys.argv[1]))' "$1"; }
level() { souk stock get "$1" -o json | value '"{on_hand}/{committed}".format(**c["levels"][0])'; }
expect() { [ "$(level "$1")" = "$2" ] || fail "$1 is $(level "$1"), not $2"; }
sell() {
  local hold
  hold=$(souk hold create "$@" -o json | value 'c["hold_id"]')
  souk hold commit "$hold" > /dev/null && echo "$hold"
}

# Leaves node 3 with all shards but 2, to which the SKU $lost belongs, and recovers it with $bin.
lose_a_shard() { # [BACKUP to recover through]
  cluster_form
  for location in a b c d e f g h; do souk location put $location > /dev/null; done
  echo sku_id,location_id,delta > "$folder/stock.csv"
  for number in $(seq 24); do
    souk sku put "S$number" --name item > /dev/null
    echo "S$number,a,10" >> "$folder/stock.csv"
  done
  souk stock stream "$folder/stock.csv" --source wms > /dev/null
  lost=$(souk stock movements -o json | value '[m["sku_id"] for m in c["movements"] if m["shard_id"] == 2][0]')
  kept=$(souk stock movements -o json | value '[m["sku_id"] for m in c["movements"] if m["shard_id"] != 2][0]')
  for sku in "$kept" "$lost"; do souk stock set "$sku" b 5 > /dev/null; done
  sell "$lost:1" "$kept:3" --reference cancelled > /dev/null
  shipped=$(sell "$lost:1" "$kept:2")
  survivor=$(sell "$kept:1" "$lost:4")
  cart=$(souk hold create "$kept:1@b" "$lost:3@b" -o json | value 'c["hold_id"]')
  souk stock count start yearly b > /dev/null
  "$new/souk" --address "$(address 3)" stock audit > /dev/null 2>&1 || fail "the audit of a whole store"
  lead 1 2
  souk_at 1 shard remove-replica 2 3 > /dev/null 2>&1 || fail "remove-replica"
  await "node 3 to drop shard 2" 30 grep -q 'a replica was discarded' "$folder/node3.log"
  node_kill 1 2 3
  if [ $# = 0 ]; then
    node_up 3 --recover --accept-missing-shards
    return
  fi
  "$bin/soukd" --dir "$folder/node3" --recover --accept-missing-shards --recover-to "$1" 2> "$folder/recover.log" ||
    fail "recovering into a backup"
  rm -r "$folder/node3"
  node_up 3 --restore "$1"
}

release_the_orphans() {
  local status=0
  souk stock audit -o json > "$folder/audit.json" 2> /dev/null || status=$?
  [ $status = 3 ] || fail "the audit exits with $status"
  [ "$(value 'sorted((o["quantity"], o["hold_state"], o["kind"]) for o in c["orphans"])' < "$folder/audit.json")" = \
    "[(2, 'lost', 'committed'), (3, 'held', 'unreserved'), (3, 'lost', 'committed'), (4, 'committed', 'unreserved')]" ] || fail "the audit: $(cat "$folder/audit.json")"
  [ "$({ souk stock audit -o csv 2> /dev/null || true; } | grep -cE ',(committed|unreserved),')" = 4 ] ||
    fail "the audit in CSV lacks the orphans"
  souk hold release-orphans "$shipped" "$survivor" --shipped > /dev/null || fail "release-orphans --shipped"
  expect "$kept" 8/4
  souk hold release-orphans --all | grep -q cancelled || fail "release-orphans --all"
  expect "$kept" 8/1
  souk stock movements "$kept" --limit 1 | grep -q 'cancel .* cancelled' || fail "no row in the ledger"
  { souk stock audit 2>&1 || true; } > "$folder/audit.txt"
  { grep -q "2 lines of open holds have lost" "$folder/audit.txt" && ! grep -q "belong to no hold" "$folder/audit.txt"; } ||
    fail "the audit after the release: $(cat "$folder/audit.txt")"
  souk sku put "$lost" --name item > /dev/null
}

lose_a_shard
release_the_orphans
souk stock stream "$folder/stock.csv" --source wms > /dev/null 2>&1 || true # other lost SKUs are rejected
souk hold fulfil "$survivor" > /dev/null || fail "an order whose other part was lost does not ship"
expect "$kept" 7/0
expect "$lost" 6/0
echo "ok - the audit lists the units of lost orders, they are released, and the stream refills the lost shard"

for location in c d e f g h; do
  souk stock set "$lost" $location 1 > /dev/null || fail "the lost shard lacks location $location"
  souk location get $location > /dev/null || fail "location $location is gone"
done
souk stock set "$lost" b 5 > /dev/null
souk hold create "$lost:5@b" > /dev/null
fails_with() {
  if souk "${@:2}" > "$folder/failed" 2>&1 || ! grep -q "$1" "$folder/failed"; then
    fail "${*:2}: $(cat "$folder/failed")"
  fi
}
fails_with "requested 3, available 0" hold commit "$cart" --require-stock
[ "$(souk hold commit "$cart" -o json | value '[line.get("missing", 0) for line in c["lines"]]')" = "[0, 3]" ] ||
  fail "the commit reports no missing units"
souk hold cancel "$cart" > /dev/null
souk stock audit > /dev/null 2>&1 || fail "the audit after the holds without a reservation have ended"
fails_with "shard of lines.0.*no line was" stock count submit yearly "$lost=4"
fails_with "shard of lines.1.*only some lines were" stock count submit yearly "$kept=5" "$lost=4"
fails_with "no open count" stock count submit other "$lost=4"
souk stock count start yearly b > /dev/null
souk stock count submit yearly "$kept=5" "$lost=4" > /dev/null
[ "$(souk stock count close yearly -o json | value 'c["lines"], c["units_lost"]')" = "(2, 1)" ] || fail "the count"
echo "ok - the lost shard has the locations, a cart's lost units are missing, and a count goes on"

node_kill 3
rm -r "$folder"/node? "$folder"/node?.log
lose_a_shard "$folder/recovered"
release_the_orphans
souk stock stream "$folder/stock.csv" --source wms > /dev/null 2>&1 || true
expect "$lost" 10/0
for location in c d e f g h; do
  souk stock set "$lost" $location 1 > /dev/null || fail "the lost shard lacks location $location"
done
echo "ok - a recovery into a backup also moves the stream back and gives the lost shard the locations"

node_kill 3
rm -r "$folder"/node? "$folder"/node?.log
bin=$old
lose_a_shard
node_stop 3
bin=$new
node_up 3
souk cluster finalize > /dev/null 2>&1 || fail "cluster finalize"
release_the_orphans
key=$(souk source list -o json | value 'c["sources"][0]["key"]')
souk source delete "$key" --key > /dev/null || fail "source delete"
fails_with "was deleted" stock stream "$folder/stock.csv" --source wms
fails_with "try: .*--epoch" stock stream "$folder/stock.csv" --source wms
fails_with "try: souk source list.*--catalog" source delete nope
expect "$kept" 8/1
echo "ok - the same in a store that 0.2 recovered, whose unnamed source can be deleted"
