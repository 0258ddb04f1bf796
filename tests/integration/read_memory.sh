#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 900
# all: only
# alone: because its holds are not retried, and a starved node sheds them
# The costliest request of each read RPC on a node with the smallest memory budget: alone, and
# hundreds at once beside holds. See read_memory.py.
# shellcheck source=cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=python.bash
. "$(dirname "$0")/python.bash"
cluster_begin "$1"
node_up 1 --memory-budget-bytes $((256 << 20)) --admin-listen "$loopback" --hash-seed 1
PYTHONPATH=$(dirname "$0")/../../bench/reads /usr/bin/python3 -B "$(dirname "$0")/read_memory.py" \
  "$(address 1)" "$loopback:$(port 1 admin)" "${node_pid[1]}" "$folder" "${@:2}" || fail read_memory.py
