#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk
# timeout: 300
# all: only
# The example shop in two headless Chromiums. SOUK_SCREENSHOTS names a directory for pictures of its pages.
# shellcheck source=cluster.bash
. "$(dirname "$0")/cluster.bash"
top=$(cd "$(dirname "$0")/../.." && pwd)
command -v "${SOUK_CHROMIUM:-chromium}" > /dev/null || "$top/deploy/install-deps" --browser ||
  skip "Chromium cannot be installed"
loopback=127.0.0.1 # the browser resolves nothing else
cluster_begin "$1"
node_up 1 --http-port 0
PYTHONPATH=$top/deploy/tour/shop /usr/bin/python3 -B -u "$top/tests/integration/example_shop.py" "$bin/souk" \
  "$(address 1)" "$(port 1 http)" "$folder" || fail example_shop.py
