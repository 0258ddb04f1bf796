#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# all: only
# targets: soukd souk
# timeout: 1200
# Three nodes, of which a follower has the smallest memory budget there is: eviction, limits
# changed online, retention, and the refusal at the budget.
# shellcheck source=cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=python.bash
. "$(dirname "$0")/python.bash"
cluster_begin "$1"
node_flags() {
  echo --request-id-memory-max-bytes 1048576 --flush-interval-ms 200
  [ "$1" != 3 ] || echo --memory-budget-bytes 268435456
}
cluster_form
lead 1 1 2 3 4 5 > /dev/null
export SOUK=$bin/souk SMALL_ADMIN
SMALL_ADMIN=$(port 3 admin)
python_with limits.py 1 3
await_settled 1 "1, 2, 3"
verified 1 1 2 3 4 5 1000000
node_stop 3
node_up 3
await_settled 1 "1, 2, 3"
verified 1 1 2 3 4 5 1000000
echo "ok - replicas are equal, also after a restart"
souk_at 3 limit list | grep -q 'request_id_memory_max_bytes  *67108864' || fail "the limit was lost"
echo "ok - limits outlast a restart"
