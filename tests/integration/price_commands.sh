#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 120
# all: only
# The commands of price lists, codes and totals; prices in imports, streams and exports; margin in reports.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=tests/integration/python.bash
. "$(dirname "$0")/python.bash"
cluster_begin "$1"
export SOUK=$bin/souk SOUK_FOLDER=$folder
for node in 1 2; do node_up "$node"; done
python_with price_commands.py 1 2
