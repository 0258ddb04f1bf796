#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk
# timeout: 900
# all: only
# Runs the conformance cases with the asyncio client of the Python package.
set -eu
exec /usr/bin/python3 -B "$(dirname "$0")/sdk/main.py" asyncio "$@"
