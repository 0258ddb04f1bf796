#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 120
# all: only
# A watch on a node whose replica hears nothing any more does not pretend that nothing happens.
. "$(dirname "$0")/cluster.bash"
. "$(dirname "$0")/python.bash"
cluster_begin "$1"
node_flags() { echo --watch-heartbeat-ms 200; }
cluster_form
python_with watches.py 1 2 3
