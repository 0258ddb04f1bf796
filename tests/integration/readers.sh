#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk souk-load
# timeout: 900
# all: only
# alone: because every recommendation must be complete within its time budget
# Readers and their groups under load, frozen, dead and changing roles.
exec /usr/bin/python3 -B "$(dirname "$0")/placement.py" "$1" readers
