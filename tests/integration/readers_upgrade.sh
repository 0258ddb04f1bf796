#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 900
# all: only
# releases: 0.2
# A cluster that release 0.2 runs by manifest takes readers once the upgrade is finalized.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/cluster.bash"
old=$("$(dirname "$0")/../lib/released.sh" "$1" 0.2)
cluster_begin "$1"
new=$bin
node_flags() { echo --name "n$1" --log-segment-bytes $((2 << 20)); }
voters='{name: n1}, {name: n2}, {name: n3}'

applies() { # SPEC
  printf 'apiVersion: souk.dev/v1\nkind: Cluster\nspec: {%s}\n' "$1" > "$folder/m.yaml"
  souk_at 1 apply -f "$folder/m.yaml" --wait --timeout 120s > "$folder/out" 2>&1
}
upgrade() {
  node_stop "$1"
  node_up "$1"
  await "a healthy cluster" 60 souk_at 1 status > /dev/null
}

bin=$old
cluster_form
applies "nodes: [$voters]" || fail "$(cat "$folder/out")"
bin=$new
upgrade 1
upgrade 2
for spec in "nodes: [$voters, {name: n4, role: reader}]" "shards: {maxBytes: 1Gi}, nodes: [$voters]" \
  "nodes: [$voters$(printf ', {name: n%d}' {4..17})]"; do
  ! applies "$spec" || fail "$spec was applied"
  grep -q 'souk cluster finalize' "$folder/out" || fail "it said: $(cat "$folder/out")"
done
echo "ok - readers, a size limit and a seventeenth node wait for the upgrade"

node_up 4 --join "$(peer_address 1)"
applies "nodes: [$voters, {name: n4}]" || fail "$(cat "$folder/out")"
echo "ok - replicas still move beside the earlier release"

upgrade 3
souk_at 1 cluster finalize > /dev/null 2>&1 || fail "finalize"
applies "nodes: [$voters, {name: n4, role: reader}]" || fail "$(cat "$folder/out")"
cluster_is 1 "[(n['role'], n['sku_replicas'], n['memory_capacity_bytes'] > 0)
  for n in c['placement']['nodes']] == [('voter', 4, True)] * 3 + [('reader', 4, True)]" > /dev/null || fail "$(cat "$folder/out")"
bin=$old souk_at 4 status > "$folder/out" 2>&1 || fail "the earlier client: $(cat "$folder/out")"
echo "ok - after finalizing a voter becomes a reader"
