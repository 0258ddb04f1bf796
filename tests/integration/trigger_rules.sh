#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 300
# all: only
# Who gets which trigger: links, sub-profiles, variants, holds, orders, consent and a leader change.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=tests/integration/python.bash
. "$(dirname "$0")/python.bash"
cluster_begin "$1"
cluster_form
quietly() { souk_at 1 "$@" > "$folder/out" 2>&1 || fail "souk $*: $(cat "$folder/out")"; }
members() { souk_at 2 segment members --when "$1" | tail -n +2 | sort | xargs; }
quietly shard split 5

printf 'customer_id,points\nhigh,1200\nlow,90\nedge,500\n' > "$folder/customers.csv"
quietly import customers "$folder/customers.csv"
[ "$(members 'customer.attributes.points >= 500')" = "edge high" ] || fail "points are not numbers"
echo "ok - imported numbers compare by value"

printf '%s\n' customer_id,kind,sku_id,quantity high,cart_add,X,3 high,cart_remove,X, \
  edge,cart_add,X,3 edge,cart_remove,X,1 > "$folder/events.csv"
quietly import events "$folder/events.csv"
quietly events record cart_add X --quantity 3 --customer low
quietly events record cart_remove X --customer low
[ "$(members 'customer.cart = X')" = edge ] || fail "carts: $(members 'customer.cart = X')"
echo "ok - the CLI and imports give a removal no quantity of their own"

python_with trigger_rules.py 1 2 3
quietly trigger watch --include-holdout --limit 1
for shard in $(shard_ids 1); do
  await "replicas of shard $shard to agree" 30 souk_at 1 shard verify "$shard"
done
echo "ok - replicas agree"
