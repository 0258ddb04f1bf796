#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# all: only
# targets: soukd souk
# timeout: 600
# SKUs of the largest legal size on a node with the smallest memory budget: recommendations and
# quotes are complete, and imports end at the budget. See large_skus.py.
# shellcheck source=cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=python.bash
. "$(dirname "$0")/python.bash"
cluster_begin "$1"
node_up 1 --memory-budget-bytes $((256 << 20))
export SOUK=$bin/souk FOLDER=$folder
python_with large_skus.py 1
