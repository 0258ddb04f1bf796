#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 2400
# all: only
# ci: never, because it takes longer than a slice may
# releases: 0.2
# alone: because probes and leases of the control plane expire on a busy machine
# As kubernetes.sh, for the kustomize overlays.
#     kubernetes_kustomize.sh BUILD [rollback|revocation|scale|restore]...
# shellcheck source=deploy/kubernetes.bash
. "$(dirname "$0")/deploy/kubernetes.bash"
on_kubernetes kustomize_cases.py "$@"
