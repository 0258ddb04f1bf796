#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 120
# Requests that end badly: GetOutcome finds and fences them on any shard, and a short deadline or an
# outage causes no false refusal and leaves nothing half done.
. "$(dirname "$0")/cluster.bash"
. "$(dirname "$0")/python.bash"
cluster_begin "$1"
cluster_form
python_with outcomes.py 1 2 3
