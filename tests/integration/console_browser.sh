#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk
# timeout: 1200
# all: only
# The console of three nodes in headless Chromium. SOUK_CHROMIUM names another browser program.
# shellcheck source=cluster.bash
. "$(dirname "$0")/cluster.bash"
top=$(cd "$(dirname "$0")/../.." && pwd)
command -v "${SOUK_CHROMIUM:-chromium}" > /dev/null || "$top/deploy/install-deps" --browser ||
  skip "Chromium cannot be installed"
cluster_begin "$1"
node_flags() { echo --name "n$1"; }
cluster_form
souk_at 1 apply -f "$top/deploy/cluster-3.yaml" --wait > "$folder/apply.log" 2>&1 || fail "souk apply"
/usr/bin/python3 -B -u "$top/tests/integration/console_browser.py" "$bin/souk" "$(address 1)" \
  "$(port 1 admin)" "$folder" "${node_pid[2]}" "${node_pid[3]}" || fail console_browser.py
