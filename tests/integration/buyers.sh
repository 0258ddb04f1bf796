#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 400
# all: only
# Each committed order is exactly one purchase across splits, a killed leader and an outage of the
# buyer's shard; the timeline has all of a person, in pages.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=tests/integration/python.bash
. "$(dirname "$0")/python.bash"
cluster_begin "$1"
cluster_form
SOUK_STEP=load python_with buyers.py 1 2 3

wait "${node_pid[1]}" 2> /dev/null || true
node_up 1
settled=${settled/== 6/== 8} # after two splits
await_settled 1 "1, 2, 3"
read -ra shards < <(shard_ids 1)
verified 1 "${shards[@]}"
echo "ok - the node that died agrees with the others"
SOUK_FOLDER=$folder SOUK_STEP=outage python_with buyers.py 1 2 3
