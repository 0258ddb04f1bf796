#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk
# timeout: 120
# all: only
# A replay follows SKUs whose tracking changes, the orders of sub-profiles, and orders that compete for stock.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=tests/integration/python.bash
. "$(dirname "$0")/python.bash"
cluster_begin "$1"
export SOUK=$bin/souk SOUK_FOLDER=$folder
node_up 4
python_with journal_changes.py 4
"$SOUK" backup fetch "$folder/vault" "$folder/backup" > /dev/null || fail "backup fetch"
node_up 5 --restore "$folder/backup"
python_with journal_changes.py 4 5
