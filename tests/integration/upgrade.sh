#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk shoppers souk-check
# timeout: 900
# all: only
# releases: 0.1
# A cluster of an earlier release is upgraded, rolled back, upgraded and finalized, under load.
#     upgrade.sh BUILD [0.1|0.2|0.3|0.4]
# The checks of finalizing apply when this build has a higher feature level than the release.
# shellcheck source=tests/integration/shoppers.bash
. "$(dirname "$0")/shoppers.bash"
from=${2:-0.1}
old=$("$(dirname "$0")/../lib/released.sh" "$1" "$from") || {
  code=$?
  echo "$old"
  exit $code
}
cluster_begin "$1"
new=$bin
old_level=${from#0.}
# A new store starts at the newest level.
node_up 6
new_level=$(souk_at 6 cluster status -o json | jq -er .feature_level)
node_stop 6

level_rises() { [ "$new_level" -gt "$old_level" ]; }

read -r _ new_version new_commit < <("$new/soukd" --version | tr -d '()')
old_version=$from.0
# Nodes before 0.3 send no version, so the status derives it from their feature level.
[ "$old_level" -ge 3 ] || old_version=$from
[[ $new_version != "$from".* ]] || fail "this build reports version $new_version, like the release"

versions_are() { # NODE VERSION...
  souk_at "$1" cluster status -o json | jq -r '[.nodes[].version] | join(" ")' | diff - <(echo "${*:2}")
}
await_versions() { await "node $1 to report versions ${*:2}" 30 versions_are "$@"; }

restart_as() { # BIN NODE...
  local release=$1 node
  shift
  for node; do
    node_stop "$node"
    bin=$release node_up "$node"
    await_settled 1 "1, 2, 3" 1000
  done
}

all_verified() {
  local shard
  for shard in $(shard_ids 1); do verified "$1" "$shard"; done
}

# Each node records one version of an order, and both releases add to one journal.
records_order() { # NUMBER
  local node release
  for node in 1 2 3; do
    bin=$old souk_at "$node" call RecordOrder "$(jq -n --arg orderNumber "$1" --arg version "$node" '{order: {
      source: "till", $orderNumber, $version, updateTime: (now | todate),
      lines: [{skuId: ("PAN", "LID"), quantity: 3, shipped: $version}]}}')" \
      > /dev/null || fail "node $node does not record an order"
  done
  souk_at 1 hold lookup till "$1" -o json | jq -e '.state == "fulfilled"' > /dev/null || fail "order $1 has not shipped"
  for release in "$old" "$new"; do
    bin=$release souk_at 2 backup journal "$folder/backups" --once > "$folder/journal.out" 2>&1 ||
      fail "the journal of $release: $(cat "$folder/journal.out")"
  done
}

# Events, recommendations and an erasure through every node, with the client of the release.
shop_works() { # CUSTOMER
  local node
  printf 'event_id,customer_id,kind,sku_id\n%s-1,%s,purchase,TEA\n%s-2,other-%s,purchase,TEA\n' \
    "$1" "$1" "$1" "$1" > "$folder/events.csv"
  bin=$old souk_at 2 import events "$folder/events.csv" > /dev/null 2>&1 || fail "import events"
  for node in 1 2 3; do
    bin=$old souk_at "$node" rec --customer "$1" --placement buy-again 2>&1 | grep -q TEA ||
      fail "node $node does not recommend"
  done
  bin=$old souk_at 3 customer erase "$1" --yes > /dev/null || fail "customer erase"
  [ "$old_level" -lt 4 ] || records_order "$1"
}

refuses_to_finalize() { # NODE WORDS
  ! souk_at "$1" cluster finalize > "$folder/finalize.out" 2>&1 || fail "finalize succeeded"
  grep -q "$2" "$folder/finalize.out" || fail "finalize said: $(cat "$folder/finalize.out")"
}

level_is() { souk_at "$1" cluster finalize --dry-run -o json | grep -q "\"feature_level\": $2"; }

first_page() { bin=$new souk_at "$1" call ListSkus '{"pageSize": 1}' | jq -r '.nextPageToken // .next_page_token'; }
page_continues() { # NODE TOKEN
  bin=$new souk_at "$1" call ListSkus "{\"pageToken\": \"$2\"}" | grep -qE "CUP|JUG|POT" ||
    fail "node $1 does not continue a list"
}
quote() { souk_at "$1" price quote TEA --for-hold -o json | jq -r .quote_token; }
holds_at() { souk_at "$1" hold release "$(souk_at "$1" hold create TEA --quote "$2" -o json | jq -r .hold_id)"; }

bin=$old cluster_form
{
  souk_at 1 location put shop && souk_at 1 sku put TEA --name Tea --price '6.00 EUR' &&
    souk_at 1 stock set TEA shop 5
} > /dev/null
for sku in CUP JUG POT; do souk_at 1 sku put $sku && souk_at 1 stock set $sku shop 5; done > /dev/null
for sku in PAN LID; do souk_at 1 sku put $sku && souk_at 1 stock adjust $sku shop +50; done > /dev/null
order=$(bin=$old souk_at 1 hold create CUP:2 JUG:2 POT:2 | awk '$1 == "hold_id" { print $2 }')
bin=$old souk_at 1 hold commit "$order" > /dev/null || fail "hold commit"
page=$(first_page 1)
timeout -s INT 2 "$old/souk" --address "$(address 1)" stock watch TEA > "$folder/watch.out" 2>&1 || true
resume=$(sed -n 's/.*--token \([^ ]*\).*/\1/p' "$folder/watch.out")
[ -n "$resume" ] || fail "the watch gave no token"
while_shopping mixed restart_as "$new" 2 3
judged mixed 3
versions=$(souk_at 2 cluster status -o json | jq -r '[.feature_level, .nodes[].version, .nodes[2].commit] | join(" ")')
[ "$versions" = "$old_level $old_version $new_version $new_version $new_commit" ] || fail "status shows $versions"
[ "$old_level" -lt 3 ] || await_versions 1 "$old_version" "$new_version" "$new_version"
for leader in 1 2; do
  # shellcheck disable=SC2046
  lead $leader $(shard_ids 1)
  shop_works "mixed-$leader"
  all_verified 2
  page_continues 1 "$(first_page 2)"
  [ "$from" = 0.1 ] || holds_at 1 "$(quote 2)" > /dev/null || fail "the older node refuses a quote"
  ((old_level < 4 || leader != 1)) || { souk_at 2 backup archive "$folder/vault" --once --retry-for 2s 2>&1 || true; } |
    grep -q "upgrade" || fail "the archive does not wait for an older leader"
  level_rises || continue
  refuses_to_finalize 3 "node 1 runs an earlier release"
  [ "$from" = 0.1 ] || "$new/souk" --address "$(address 1)" cluster finalize --dry-run 2>&1 > /dev/null |
    grep -q "runs an earlier release" || fail "a dry run does not say that its node is old"
done
echo "ok - nodes of $old_version and $new_version work together"
if level_rises; then echo "ok - finalize names the older node"; fi

while_shopping upgraded restart_as "$new" 1
judged upgraded 3
shop_works upgraded
await_versions 1 "$new_version" "$new_version" "$new_version"
level_is 1 "$old_level" || fail "the level rose by itself"
pending=()
[ "$old_level" -ge 3 ] || pending+=("cluster rotate-secret")
[ "$from" != 0.1 ] || pending+=("hold fulfil $order JUG" "hold return $order JUG" "hold create CUP --split"
  "stock adjust CUP shop +1 --lot L7" "stock movements --lot L7" "sku tracking CUP untracked")
for words in "${pending[@]}"; do
  # shellcheck disable=SC2086
  { souk_at 2 $words 2>&1 || true; } | grep -q UPGRADE_PENDING || fail "souk $words does not wait for the upgrade"
done
while_shopping back restart_as "$old" 3 2 1
judged back 3
[ "$old_level" -lt 3 ] || await_versions 1 "$old_version" "$old_version" "$old_version"
shop_works back
all_verified 1
echo "ok - an upgrade that is not finalized can be rolled back"

restart_as "$new" 1 2 3
if level_rises; then
  # shellcheck disable=SC2046
  lead 1 $(shard_ids 1)
  node_kill 3 # its leaders have not missed a heartbeat yet
  refuses_to_finalize 1 "node 3 does not respond"
  bin=$old node_up 3 # no shard was raised, so the earlier release can still follow them all
  await_settled 1 "1, 2, 3" 1000
  restart_as "$new" 3
fi
[ "$old_level" -ge 4 ] || ! souk_at 1 limit set neighbour_list_max_age_s 60 2> /dev/null ||
  fail "lists were enabled before finalizing"
finalize() { souk_at 2 cluster finalize > /dev/null || fail "cluster finalize"; }
archive() { souk_at 1 backup archive "$folder/vault" --once > "$folder/archive.out" 2>&1 || fail "$(< "$folder/archive.out")"; }
[ "$old_level" -lt 4 ] || archive
[ "$from" = 0.1 ] || earlier_quote=$(quote 1)
while_shopping final finalize
judged final 3
for node in 1 2 3; do await "node $node to reach level $new_level" 10 level_is $node "$new_level"; done
finalize
shop_works final
souk_at 1 hold fulfil "$order" CUP JUG POT > /dev/null || fail "an order of the release does not ship in parts"
souk_at 2 hold return "$order" JUG POT > /dev/null || fail "an order of the release takes no return"
all_verified 1
echo "ok - finalize under load leaves the cluster at level $new_level, and can be repeated"

if [ "$old_level" -ge 4 ]; then
  archive
  ! grep -q warning "$folder/archive.out" || fail "$(< "$folder/archive.out")"
  souk_at 1 backup fetch "$folder/vault" "$folder/fetched" > /dev/null || fail "backup fetch"
  node_up 7 --restore "$folder/fetched"
  level_is 7 "$new_level" || fail "the restored node is not finalized"
  diff <(souk_at 1 hold get "$order") <(souk_at 7 hold get "$order") >&2 || fail "the restored order differs"
  souk_at 7 stock audit > "$folder/audit.out" 2>&1 || fail "audit: $(< "$folder/audit.out")"
  node_kill 7
  echo "ok - a backup from before finalizing and its archive restore the finalized cluster"
fi

if [ "$from" = 0.2 ]; then
  { holds_at 3 "$earlier_quote" 2>&1 || true; } | grep -q QUOTE_EXPIRED || fail "a quote without a secret is accepted"
elif [ "$old_level" -ge 3 ]; then
  holds_at 3 "$earlier_quote" > /dev/null || fail "finalizing invalidated a signed quote"
fi
holds_at 3 "$(quote 1)" > /dev/null || fail "a new quote is refused"
souk_at 1 cluster rotate-secret > /dev/null
page_continues 3 "$page"
souk_at 1 stock adjust TEA shop +1 > /dev/null
timeout 20 "$new/souk" --address "$(address 3)" stock watch TEA --token "$resume" --limit 1 > /dev/null ||
  fail "a watch of the release does not resume"
echo "ok - page and resume tokens of the release outlast finalizing and a rotation"

if level_rises; then
  ! timeout 20 "$old/soukd" --dir "$folder/node4" --port 0 --join "$(peer_address 1)" 2> "$folder/join.out" ||
    fail "a node of the earlier release joined"
  grep -q "upgrade the joining node" "$folder/join.out" || fail "the join said: $(cat "$folder/join.out")"
  echo "ok - a finalized cluster refuses the earlier release"
fi
node_up 5 --join "$(peer_address 1)"
await_settled 1 "1, 2, 3, 4"
await "the new node to reach level $new_level" 10 level_is 5 "$new_level"
await "the new node to have the secret" 10 holds_at 5 "$(quote 1)"
echo "ok - a finalized cluster accepts a node of this release"
if [ "$old_level" -ge 4 ]; then
  souk_at 5 limit list | grep -Eq '^neighbour_list_max_age_s +[1-9]' || fail "the upgrade disabled neighbour lists"
  echo "ok - an upgraded store keeps its neighbour lists"
  exit
fi
souk_at 5 limit list | grep -Eq '^neighbour_list_max_age_s +0 ' || fail "the upgrade enabled neighbour lists"
souk_at 5 limit set neighbour_list_max_age_s 60 > /dev/null || fail "neighbour lists cannot be enabled"
echo "ok - an upgraded store has no neighbour lists until its operator enables them"
