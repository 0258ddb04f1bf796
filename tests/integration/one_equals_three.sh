#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 120
# The law 1 = N: a lone node with one shard of each table, and three nodes that share the lead
# of several, recommend the same from the same data.
. "$(dirname "$0")/cluster.bash"
. "$(dirname "$0")/python.bash"
cluster_begin "$1"
node_flags() {
  case $1 in
    1) echo --hash-seed 7 --sku-shards 3 --customer-shards 2 ;;
    4) echo --hash-seed 7 --sku-shards 1 --customer-shards 1 ;;
  esac
  echo --arrivals-explored-percent 0 # those are drawn for each answer
}
node_start 4
cluster_form
await "the lone node to answer" 20 node_answers 4
python_with one_equals_three.py 1 2 3 4
