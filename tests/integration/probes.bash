# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
# What an orchestrator's probes see. Sourced after cluster.bash.
node_flags() { echo "--admin-listen ${node_host[$1]:-$loopback} --admin-port $((7410 + $1))"; }

probe() { # NODE PATH: prints the body, then the status code
  curl --silent --noproxy '*' --globoff --max-time 5 --write-out '%{http_code}' \
    "http://${node_host[$1]:-$loopback}:$((7410 + $1))$2" | tr '\n' ' '
}
# shellcheck disable=SC2053 # a pattern is meant
probe_says() { [[ $(probe "$1" "$2") == $3 ]]; } # NODE PATH PATTERN
is_ready() { probe_says "$1" /health/ready "ready 200"; }
await_ready() { # NODE...
  local node
  for node; do await "node $node to be ready" 40 is_ready "$node"; done
}
