#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 120
# parallel: yes
# GetOutcome finds and fences a request that another shard decides than the one it names.
. "$(dirname "$0")/cluster.bash"
. "$(dirname "$0")/python.bash"
cluster_begin "$1"
cluster_form
python_with outcomes.py 1 2 3
