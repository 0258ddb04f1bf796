#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 300
# all: only
# Reports count people across logins, compare the exposed, cap revenue and follow cohorts.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=tests/integration/python.bash
. "$(dirname "$0")/python.bash"
cluster_begin "$1"
node_up 1
python_with report_people.py 1

souk_at 1 report shelf --exposed --revenue-cap 5 > "$folder/out" 2>&1 || fail "report: $(cat "$folder/out")"
grep -q '95% SEQUENTIAL' "$folder/out" || fail "no sequential interval: $(cat "$folder/out")"
grep -q '^revenue_cap  *5.00 per customer' "$folder/out" || fail "no cap: $(cat "$folder/out")"
souk_at 1 report --retention month --since 2020-01-01T00:00:00Z --until 2020-03-15T00:00:00Z > "$folder/out"
grep -Eq '^2020-01-01 +4 +50.0% +\(25.0%\)$' "$folder/out" || fail "no cohort: $(cat "$folder/out")"
