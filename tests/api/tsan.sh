#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: tsan release
# targets: tsan:soukd release:souk
# timeout: 1200
# all: only
# ci: never, because it needs another build of the server
# alone: because four instrumented nodes need every core, or some RPCs never meet their deadline
# soak: yes
# The whole API on a cluster under ThreadSanitizer.
# shellcheck source=tests/api/rounds.bash
. "$(dirname "$0")/rounds.bash"
run_rounds "$1" tsan 150
