#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk souk_faults
# timeout: 300
# all: only
# A shard whose halves load for longer than elections take is paused, and has not lost its quorum.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=tests/integration/python.bash
. "$(dirname "$0")/python.bash"
cluster_begin "$1"
node_settings="--sku-shards 1"
settled=${settled/== 6/== 3}
for node in 1 2 3; do faults_begin $node; done
cluster_form
export SOUK=$bin/souk FOLDER=$folder SOUK_ADDRESS
SOUK_ADDRESS=$(address 1)
python_with split_pause.py 1 2 3
