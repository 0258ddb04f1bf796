#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: none
# timeout: 120
# tests/run itself, in a temporary tree of fake scripts and build tools.
exec /usr/bin/python3 -B "$(dirname "$0")/fake_jobs.py"
