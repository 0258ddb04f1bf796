#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 120
# all: only
# An answer is explained through any node, and through none once its customer is erased.
. "$(dirname "$0")/cluster.bash"
. "$(dirname "$0")/python.bash"
cluster_begin "$1"
node_flags() { echo --shard-loops 2; }
cluster_form
python_with answers.py 1 2 3
