#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 900
# all: only
# alone: because twenty nodes need every core to keep their leaders
# Twenty nodes reach a manifest under load, and shrink to three again.
exec /usr/bin/python3 -B "$(dirname "$0")/placement.py" "$1" twenty
