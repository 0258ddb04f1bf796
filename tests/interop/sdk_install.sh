#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk
# timeout: 1800
# all: only
# Installs the Python and npm packages from a git URL without protoc, and uses them with pytest, mypy, Jest and OpenTelemetry.
set -eu
exec /usr/bin/python3 -B "$(dirname "$0")/sdk/install.py" "$@"
