#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk
# Rules that fetch their matches, whole pages and content slots, on three nodes. See pages.py.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=tests/integration/python.bash
. "$(dirname "$0")/python.bash"
cluster_begin "$1"
node_flags() { echo --customer-shards 2 --sku-shards 3; }
cluster_form
python_with pages.py 1 2 3
