#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk
# timeout: 120
# parallel: yes
# The checkout of client/examples/python, with failover and retries.
set -eu
if ! command -v grpc_python_plugin > /dev/null; then
    echo "probe failed: no grpc_python_plugin on the PATH; run deploy/install-deps"
    exit 77
fi
exec /usr/bin/python3 "$(dirname "$0")/examples/check.py" "$1" Python
