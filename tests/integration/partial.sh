#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 180
# all: only
# Five nodes, of which none has every shard and one has none, answer like a lone node.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=tests/integration/python.bash
. "$(dirname "$0")/python.bash"
cluster_begin "$1"
node_flags() {
  case $1 in
    1) echo --hash-seed 7 --sku-shards 3 --customer-shards 2 ;;
    5) echo --watch-heartbeat-ms 600000 --watch-slow-max-ms 600000 ;;
    6) echo --hash-seed 7 --sku-shards 1 --customer-shards 1 ;;
  esac
  echo --arrivals-explored-percent 0 # those are random for each response
}
node_start 6
cluster_form
node_up 4 --join "$(peer_address 1)"
node_up 5 --join "$(peer_address 1)"
await_settled 1 "1, 2, 3, 4, 5"
await "the lone node to answer" 20 node_answers 6
python_with partial.py 1 2 3 4 5 6
