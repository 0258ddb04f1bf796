#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 600
# all: only
# ci: always
# alone: because its checkouts are not retried, and a starved node sheds them
# A small chain of stores from its first import to six nodes: no checkout fails, no response is empty,
# and every level adds up. See chain.py.
# shellcheck source=cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=python.bash
. "$(dirname "$0")/python.bash"
cluster_begin "$1"
bench=$(dirname "$0")/../../bench
TMPDIR=$folder PYTHONPATH=$bench:$bench/chain /usr/bin/python3 -B "$(dirname "$0")/chain.py" "$1" "$folder" || fail chain.py
