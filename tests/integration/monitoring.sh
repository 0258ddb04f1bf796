#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk
# timeout: 240
# all: only
# deploy/monitoring against a real Prometheus that scrapes three nodes: the alert rules, their
# runbook, every query of the dashboard, and the lint of the metrics.
# shellcheck source=cluster.bash
. "$(dirname "$0")/cluster.bash"
top=$(cd "$(dirname "$0")/../.." && pwd)
cluster_begin "$1"

unpack_programs prometheus promtool # one package in Debian 12, two in 13

promtool test rules "$top/deploy/monitoring/alerts_test.yaml" || fail "promtool test rules"

certs=$folder/certs
"$bin/souk" cert authority "$certs" > /dev/null
"$bin/souk" cert node "$certs" node --days 7 > /dev/null
node_settings="--peer-tls-authority $certs/authority.pem --peer-tls-certificate $certs/node.pem
  --peer-tls-key $certs/node.key"
node_flags() { [ "$1" = 3 ] || echo --metrics-legacy-names off; } # node 3 has the default
cluster_form
lead 1 1 2 3 4 5

/usr/bin/python3 -B "$top/tests/integration/monitoring.py" "$bin/souk" "$(address 1)" "$folder" \
  "$(port 1 admin)" "$(port 2 admin)" "$(port 3 admin)" "${node_pid[1]}" "${node_pid[2]}" "${node_pid[3]}" ||
  fail monitoring.py
