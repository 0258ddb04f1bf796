#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 180
# all: only
# The node that leads everything hangs: what the others recommend before one of them is elected.
. "$(dirname "$0")/cluster.bash"
. "$(dirname "$0")/python.bash"
cluster_begin "$1"
node_flags() { echo --shard-loops 2 --raft-tick-ms 500; } # an election takes 5 s at least
cluster_form
python_with orphans.py 1 2 3
