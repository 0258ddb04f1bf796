#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 180
# all: only
# Preferences, dismissals and age restrictions hold while the customer's shard has no leader.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=tests/integration/python.bash
. "$(dirname "$0")/python.bash"
cluster_begin "$1"
node_flags() { echo --raft-tick-ms 500; } # an election takes 5 s at least
cluster_form
node_up 4 --join "$(peer_address 1)" # it has no replica
python_with restrictions.py 1 2 3 4
