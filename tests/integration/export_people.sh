#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 180
# all: only
# People are the same in a copy that was made by export and import, as CSV and as JSON Lines.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=tests/integration/python.bash
. "$(dirname "$0")/python.bash"
cluster_begin "$1"
export SOUK=$bin/souk SOUK_FOLDER=$folder
for node in 1 2 3; do node_up "$node"; done
souk_at 1 cluster init > "$folder/out" 2>&1 || fail "cluster init: $(cat "$folder/out")"
souk_at 1 shard split 5 > "$folder/out" 2>&1 || fail "split: $(cat "$folder/out")"
await "the split to end" 60 souk_at 1 status
python_with export_people.py 1 2 3
