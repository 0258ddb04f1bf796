#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 3000
# all: only
# ci: never, because it takes longer than a slice may
# releases: 0.2
# alone: because probes and leases of the control plane expire on a busy machine
# The Helm chart on a real API server, scheduler and controllers. The test stands in for the
# kubelet and runs each pod's command as a local process.
#     kubernetes.sh BUILD [scale|upgrade|bad_image|at_once|eviction|readers|volumes|restore|journal|archive]...
# shellcheck source=deploy/kubernetes.bash
. "$(dirname "$0")/deploy/kubernetes.bash"
on_kubernetes helm_cases.py "$@"
