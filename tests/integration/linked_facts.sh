#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# timeout: 300
# all: only
# Segments, promotions, rules, caps and cart triggers follow a customer's links across shards and nodes.
# shellcheck source=cluster.bash
. "$(dirname "$0")/cluster.bash"
cluster_begin "$1"

quietly() { souk_at 1 "$@" > "$folder/out" 2>&1 || fail "souk $*: $(cat "$folder/out")"; }
says() { souk_at 2 "${@:2}" 2>&1 | tee /dev/stderr | grep -E "$1"; } # PATTERN WORD...
expect() { await "$1 from souk ${*:2}" 60 says "$@"; }
in_cart() {
  expect 'funnel_stage +CART' customer insights ann
  expect 'segments +cart$' segment of ann
  expect 'come-back' price quote TEA --customer ann
  expect 'pinned by remind' rec ann --placement trending
}

cluster_form
quietly shard split 5
quietly location put berlin
for sku in TEA MUG POT; do
  quietly sku put $sku --price '10.00 EUR'
  quietly stock set $sku berlin 9
done
cat > "$folder/shop.yaml" <<END
apiVersion: souk.dev/v1
kind: Merchandising
spec:
  segments:
    - {name: cart, when: customer.funnel_stage = CART}
    - {name: buyer, when: customer.purchase_days > 0}
  promotions:
    - {name: come-back, percent: 10, when: customer.funnel_stage = CART}
  rules:
    - {name: remind, segments: [cart], items: sku_id = POT, pin: 1}
    - {name: fatigue, cap: {impressions: 3, window: 7d}}
END
quietly apply -f "$folder/shop.yaml"

quietly events record cart_add TEA --visitor v1
for n in $(seq 12); do
  quietly events record view MUG --visitor "v$n"
  quietly customer link ann "v$n"
done
in_cart
echo "ok - the cart of the first of twelve visitors counts for the customer"

quietly events record purchase TEA --visitor v2
expect 'segments +buyer$' segment of ann
quietly events record return TEA --customer ann
expect 'funnel_stage +BROWSING' customer insights ann
expect 'funnel_stage +BROWSING' segment of ann
expect 'segments *$' segment of ann
expect 'TEA +1 +10.00 +10.00' price quote TEA --customer ann
expect 'segments +buyer$' segment of v2 --visitor
echo "ok - the customer's return undoes a visitor's purchase, but not for the visitor"

shows_pot() { souk_at 2 rec ann --placement trending -o json | jq -e "any(.items[]; .sku_id == \"POT\") == $1"; }
quietly events record impression POT --visitor v11
quietly events record impression POT --visitor v12
await "the item" 60 shows_pot true
quietly events record impression POT --customer ann
await "the cap" 60 shows_pot false
quietly customer unlink ann v12
await "the end of the cap" 60 shows_pot true
echo "ok - a cap adds up the impressions of linked visitors"

quietly events record cart_add TEA --visitor v3
in_cart
quietly customer unlink ann v3
expect 'funnel_stage +BROWSING' segment of ann
quietly customer consent ann personalization withdrawn
expect 'personalization_withdrawn +yes' segment of ann
echo "ok - unlinking and withdrawn consent end it"

echo '  triggers: {abandonedCartDuration: 100ms, scanDuration: 100ms}' >> "$folder/shop.yaml"
quietly apply -f "$folder/shop.yaml"
for customer in dora eve; do
  quietly customer link $customer "phone-$customer"
  quietly customer link $customer "laptop-$customer"
  quietly events record cart_add TEA --customer $customer
  quietly events record purchase TEA --visitor "phone-$customer"
  quietly customer consent $customer marketing granted
done
quietly events record cart_add MUG --customer dora
triggers() { # COUNT
  timeout 60 "$bin/souk" --address "$(address 2)" trigger watch --limit "$1" |
    awk '/ABANDONED_CART/ { $1 = $2 = ""; print }' | sort | xargs
}
seen=$(triggers 1)
[ "$seen" = "dora MUG" ] || fail "the first trigger is: $seen"
quietly events record cart_add POT --customer eve
seen=$(triggers 2)
[ "$seen" = "dora MUG eve POT" ] || fail "the triggers are: $seen"
echo "ok - a cart that a linked visitor paid is not abandoned"
