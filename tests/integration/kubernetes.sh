#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# timeout: 900
# all: only
# deploy/kubernetes on a real API server, scheduler and controllers. The test stands in for the
# kubelet and runs each pod's command as a local process.
# shellcheck source=cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=deploy/sandbox.bash
. "$(dirname "$0")/deploy/sandbox.bash"
for program in etcd kube-apiserver kube-controller-manager kube-scheduler kubectl jq; do
  command -v "$program" > /dev/null || skip "$program is not on PATH"
done
cluster_begin "$1"
in_sandbox kubernetes_cases.py "$1"
