#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 180
# Recommendations under selective filters, with variants, carts and aliases. Every request goes
# to a lone node with one SKU shard and to a node that has no replica of a cluster's four.
# shellcheck source=cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=python.bash
. "$(dirname "$0")/python.bash"
cluster_begin "$1"
node_flags() {
  case $1 in
    1) echo --hash-seed 7 ;;
    4) echo --hash-seed 7 --sku-shards 1 ;;
  esac
}
node_start 4
cluster_form
lead 1 1 2 3 4 5 > /dev/null
for shard in 1 2 3 4 5; do
  souk_at 1 shard remove-replica "$shard" 3 --yes > /dev/null || fail "shard remove-replica $shard"
done
# A removed replica gets no more writes, and the node subscribes to its shard only after discarding it.
all_discarded() { [ "$(grep -c 'a replica was discarded' "$folder/node3.log")" = 5 ]; }
await "node 3 to discard its replicas" 30 all_discarded
await "the lone node to answer" 20 node_answers 4
python_with eligibility.py 3 4

first() { souk_at 4 rec --placement trending --filter 'category = clothes' --count 2 "$@" 2> /dev/null | grep -c ' shirt-'; }
[ "$(first)" = 1 ] || fail "souk rec shows two sizes of one shirt"
[ "$(first --separate-variants)" = 2 ] || fail "souk rec --separate-variants has no effect"
echo "ok - souk rec has a switch for variants"
