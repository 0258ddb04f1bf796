#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk
# timeout: 120
# all: only
# Large batches of a stock stream enter the log in pieces beside checkouts, and are still counted exactly.
# shellcheck source=cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=python.bash
. "$(dirname "$0")/python.bash"
cluster_begin "$1"
node_settings="--sku-shards 1 --raft-tick-ms 200"
settled=${settled/== 6/== 3}
cluster_form
python_with feed_batches.py 1 2 3
