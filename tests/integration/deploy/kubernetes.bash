# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Runs a Python file of this directory against a real API server, scheduler and controllers.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "${BASH_SOURCE[0]}")/../cluster.bash"
# shellcheck source=tests/integration/deploy/sandbox.bash
. "$(dirname "${BASH_SOURCE[0]}")/sandbox.bash"
# shellcheck source=tests/integration/deploy/programs.bash
. "$(dirname "${BASH_SOURCE[0]}")/programs.bash"

on_kubernetes() { # FILE BUILD [STAGE...]
  local released
  need_programs "$2" etcd=etcd kube-{apiserver,controller-manager,scheduler}=kubernetes-server \
    kubectl=kubernetes-client helm=kubernetes-helm rclone=rclone weed=seaweedfs
  released=$("$(dirname "${BASH_SOURCE[0]}")/../../lib/released.sh" "$2" 0.2) || {
    [ $? != 77 ] || skip "$released"
    exit 1
  }
  cluster_begin "$2"
  in_sandbox "$1" "$2" "$released" "${@:3}"
}
