# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
# Runs a Python file of this directory in namespaces of its own. Sourced after cluster.bash.
in_sandbox() { # FILE BUILD [ARGUMENT...]
  local isolate=(unshare --net --pid --fork --kill-child --mount-proc)
  [ "$(id -u)" = 0 ] || skip "containers need root, to run as another user"
  "${isolate[@]}" ip link add name one type veth peer name two 2> "$folder/probe.out" ||
    skip "namespaces: $(head -n 1 "$folder/probe.out")"
  /usr/bin/python3 -c 'import yaml' 2> /dev/null || skip "python3-yaml is missing; run deploy/install-deps"
  "${isolate[@]}" /usr/bin/python3 -B -u "$(dirname "${BASH_SOURCE[0]}")/$1" "$folder" "${@:2}" || fail "$1"
}
