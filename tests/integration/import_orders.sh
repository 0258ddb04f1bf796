#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 240
# all: only
# souk import orders: takeovers, --compare, a copy by export and import, and a split and a kill during an import.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=tests/integration/python.bash
. "$(dirname "$0")/python.bash"
cluster_begin "$1"
export SOUK=$bin/souk SOUK_FOLDER=$folder
for node in 4 5 6; do node_up "$node"; done
cluster_form
python_with import_orders.py 4 5 6 1 2 3
