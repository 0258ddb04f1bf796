#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk
# timeout: 240
# all: only
# outage.sh, with a node that keeps its connections and never responds.
exec "$(dirname "$0")/outage.sh" "$1" SIGSTOP
