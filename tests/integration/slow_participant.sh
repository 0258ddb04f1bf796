#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk
# timeout: 120
# all: only
# A shard that misses the prepare timeout, as during a move or an election, fails no checkout.
# shellcheck source=cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=python.bash
. "$(dirname "$0")/python.bash"
cluster_begin "$1"
cluster_form_unreplicated
slow=$(leader_of 1 5)
python_with slow_participant.py $((slow % 3 + 1)) "$slow"
