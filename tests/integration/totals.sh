#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 300
# Price lists, markdowns, codes, totals, refunds and exchanges on three nodes.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=tests/integration/python.bash
. "$(dirname "$0")/python.bash"
cluster_begin "$1"
cluster_form
python_with totals.py 1 2 3
verified 1 1 2 3 4
echo "ok - the replicas agree"
