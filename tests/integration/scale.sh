#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 600
# all: only
# ci: always
# A cluster goes from 3 to 6 to 4 nodes by manifest under load, loses its planner midway, loses
# a zone, and replaces a dead node.
exec /usr/bin/python3 -B "$(dirname "$0")/scale.py" "$1"
