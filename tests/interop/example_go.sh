#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk
# timeout: 600
# parallel: yes
# all: only
# The checkout of client/examples/go, with failover and retries.
set -eu
if ! go -C "$(dirname "$0")/../../client/examples/go" mod download; then
    echo "probe failed: no Go 1.25 on the PATH, or it cannot download the modules"
    exit 77
fi
exec /usr/bin/python3 "$(dirname "$0")/examples/check.py" "$1" Go
