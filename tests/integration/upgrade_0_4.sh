#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk shoppers souk-check
# timeout: 1200
# all: only
# ci: always
# releases: 0.4
# upgrade.sh, from release 0.4.
exec "$(dirname "$0")/upgrade.sh" "$1" 0.4
