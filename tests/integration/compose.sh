#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# timeout: 200
# all: only
# The commands, volumes and health checks of deploy/compose.yaml, run without Docker.
# shellcheck source=cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=deploy/sandbox.bash
. "$(dirname "$0")/deploy/sandbox.bash"
cluster_begin "$1"
in_sandbox compose_cases.py "$1"
