#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: asan release
# targets: asan:soukd release:souk
# timeout: 1200
# all: only
# ci: always
# soak: yes
# The whole API on a cluster under AddressSanitizer and UBSan.
# shellcheck source=tests/api/rounds.bash
. "$(dirname "$0")/rounds.bash"
seconds=45
[ -z "${SOUK_RELEASE_CHECK:-}" ] || seconds=300
run_rounds "$1" asan $seconds
