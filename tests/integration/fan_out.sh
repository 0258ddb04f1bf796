#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 300
# all: only
# alone: because it counts requests between nodes, and a slow response adds a hedged one
# Recommendations ask each node once per stage, however many shards and loops it has.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=tests/integration/python.bash
. "$(dirname "$0")/python.bash"
cluster_begin "$1"
node_flags() {
  case $1 in
    1) echo --hash-seed 7 --sku-shards 12 --customer-shards 8 --shard-loops 1 ;;
    5) echo --hash-seed 7 --sku-shards 64 --customer-shards 16 --shard-loops 3 --search-hand-over-postings 0 ;;
    6) echo --hash-seed 7 --sku-shards 1 --customer-shards 1 ;;
    *) echo --shard-loops "$1" ;;
  esac
  echo --name "n$1" --arrivals-explored-percent 0 # those are random for each response
}
node_start 5
node_start 6
node_up 1
souk_at 1 cluster init > /dev/null
for node in 2 3 4; do node_up $node --join "$(peer_address 1)"; done
await "the lone nodes to answer" 30 node_answers 5
await "the lone nodes to answer" 30 node_answers 6
export SOUK=$bin/souk SOUK_ADDRESS
SOUK_ADDRESS=$(address 1)
python_with fan_out.py 1 2 3 4 5 6
