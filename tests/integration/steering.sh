#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk
# all: only
# Margin, days of cover and likely buyers on three nodes, before and after splits. See steering.py.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=tests/integration/python.bash
. "$(dirname "$0")/python.bash"
cluster_begin "$1"
node_flags() { echo --customer-shards 2 --sku-shards 3 --admin-listen "$loopback"; }
cluster_form
export METRICS
METRICS=http://$loopback:$(port 1 admin)/metrics
python_with steering.py 1 2 3
