#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 400
# all: only
# The learned ranker on a cluster: training, replication, failover, splits, erasure and consent.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=tests/integration/python.bash
. "$(dirname "$0")/python.bash"
cluster_begin "$1"
node_flags() {
  case $1 in
    1) echo --hash-seed 7 --sku-shards 2 --customer-shards 3 ;;
    4) echo --hash-seed 7 --sku-shards 1 --customer-shards 1 ;;
  esac
  echo --erase-purge-s 12
}
node_start 4
cluster_form
await "the lone node to answer" 30 node_answers 4
export SOUK=$bin/souk SOUK_ADDRESS
SOUK_ADDRESS=$(addresses)
python_with ranker.py 1 2 3 4
verified 1 1000000
