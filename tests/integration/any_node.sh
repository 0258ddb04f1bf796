#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 300
# Every call of proto/souk/v1 through a node that leads nothing; streams and watches stay open
# while leaders change and die.
. "$(dirname "$0")/cluster.bash"
. "$(dirname "$0")/python.bash"
cluster_begin "$1"
cluster_form
python_with any_node.py 1 2 3
