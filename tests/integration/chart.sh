#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: souk
# timeout: 300
# all: only
# ci: always
# The Helm chart without a server: its values, its rollout rules, and that the overlays match it.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=tests/integration/deploy/programs.bash
. "$(dirname "$0")/deploy/programs.bash"
need_programs "$1" helm=kubernetes-helm kubectl=kubernetes-client
cluster_begin "$1"
/usr/bin/python3 -B "$(dirname "$0")/deploy/chart_cases.py" "$folder"
