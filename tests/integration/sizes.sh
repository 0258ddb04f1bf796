#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk souk-load
# timeout: 900
# all: only
# Small nodes and readers are refused what does not fit, and large shards are split.
exec /usr/bin/python3 -B "$(dirname "$0")/placement.py" "$1" sizes
