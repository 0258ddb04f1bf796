#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 120
# all: only
# A copy that was made by export and import routes orders and sells kits as the original does; the export of orders.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=tests/integration/python.bash
. "$(dirname "$0")/python.bash"
cluster_begin "$1"
export SOUK=$bin/souk SOUK_FOLDER=$folder
for node in 1 2 3; do node_up "$node"; done
python_with export_stock.py 1 2 3
