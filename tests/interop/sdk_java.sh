#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk
# timeout: 1800
# all: only
# Builds and installs the Java jar, and runs the manual's samples and the conformance cases.
set -eu
exec /usr/bin/python3 -B "$(dirname "$0")/sdk/main.py" java "$@"
