#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# timeout: 300
# The console examples of README.md and docs/ print what the pages show.
exec /usr/bin/python3 "$(dirname "$0")/doc_examples.py" "$1"
