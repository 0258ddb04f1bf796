#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk
# timeout: 180
# parallel: yes
# The checkout of client/examples/node, with failover and retries.
set -eu
if ! npm view --fetch-retries=0 --fetch-timeout=20000 @grpc/grpc-js version > /dev/null 2>&1; then
    echo "probe failed: no npm on the PATH, or it cannot reach its registry"
    exit 77
fi
exec /usr/bin/python3 "$(dirname "$0")/examples/check.py" "$1" Node
