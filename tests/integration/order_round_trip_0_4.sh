#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 1200
# all: only
# releases: 0.4
# order_round_trip.sh, with a journal and an export that release 0.4 wrote.
exec "$(dirname "$0")/order_round_trip.sh" "$1" 0.4
