#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 60
# Personal recommendations of one node at default settings: history beside a page view, returns,
# exclude_purchased, the cap per actor, and weights that follow the shop's habits.
# shellcheck source=cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=python.bash
. "$(dirname "$0")/python.bash"
cluster_begin "$1"
node_start 1
await "the node to answer" 20 node_answers 1
python_with personal.py 1
