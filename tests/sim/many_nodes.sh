#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: souk-sim
# timeout: 1800
# all: only
# ci: never, because it takes longer than a slice may
# Sixty-four nodes, with readers and splits, under all faults.
set -eu
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
"$1/bin/souk-sim" --seeds 1-3 --profile readers --nodes 64 --no-shrink --failures "$work" >&2
echo "ok - sixty_four_nodes"
