#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 300
# A discount never raises the price, limits bind the buyer, and the prior price is what the public could pay.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=tests/integration/python.bash
. "$(dirname "$0")/python.bash"
cluster_begin "$1"
cluster_form
python_with fair_prices.py 1 2 3
verified 1 1 2 3 4
echo "ok - the replicas agree"
