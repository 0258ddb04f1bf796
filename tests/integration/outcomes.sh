#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 120
# parallel: yes
# What a caller learns about a request: GetOutcome finds and fences it on any shard, and a short
# deadline does not turn into a false refusal.
. "$(dirname "$0")/cluster.bash"
. "$(dirname "$0")/python.bash"
cluster_begin "$1"
cluster_form
python_with outcomes.py 1 2 3
