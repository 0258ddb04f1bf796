#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 600
# all: only
# ci: always
# souk kafka with a real broker: every kind of input and output, dead letters, a restore, a new store, and topics
# that grow, expire or are created again.
# shellcheck source=cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=kafka.bash
. "$(dirname "$0")/kafka.bash"
cluster_begin "$1"
broker_begin
node_up 1
souk() { souk_at 1 "$@"; }
receipt() { printf 'MUG\t{"sku": "MUG", "delta": %d}\n' "$@"; }
stock_input() { document <<< "inputs: [{topic: stock, kind: stock, set: {location_id: berlin}${1:+, $1}}]"; }
events() { souk export events - 2> /dev/null | tail -n +2 | wc -l; }

souk location put berlin > /dev/null
kafka create catalog:2 stock:1 events:2 dead:1 levels:2 orders:1

# --- Inputs. Stock comes after the catalogue, although it was produced first.
{
  receipt 5 && echo commit && receipt 100 && echo abort && receipt 2
  printf 'MUG\t{"sku": "MUG", "delta": 9223372036854775807}\n'
  printf 'x\t%s\n' '{"sku": "NONE", "delta": 1}' 'not JSON' '{"sku": "MUG", "delta": "many"}'
  printf '%s\n' tombstone commit
} | kafka produce stock transactions
printf '%b\n' 'MUG\t{"sku_id": "MUG", "name": "Mug"}' 'OLD\t{"sku_id": "OLD"}' OLD 'no such id ' \
  'MILK\t{"sku_id": "MILK", "lot_tracking": "lots"}' | kafka produce catalog
printf 'c1\t%s\n' '{"customer_id": "c1", "kind": "view", "sku_id": "MUG"}' \
  '{"customer_id": "c1", "kind": "view", "sku_id": "MUG"}' '{"kind": "view", "sku_id": "MUG"}' | kafka produce events
all_inputs() {
  document << EOF
inputs:
  - {topic: stock, kind: stock, set: {location_id: berlin}}
  - {topic: catalog, kind: catalog}
  - {topic: events, kind: events}
EOF
}
all_inputs
same "the first run" "$(counts)" '[[7,2,1,4],[5,4,0,1],[3,2,0,1]]'
same "stock" "$(on_hand MUG)" 7
same "SKUs" "$(souk export catalog - --format jsonl 2> /dev/null | jq -sc 'map([.sku_id, .lot_tracking]) | sort | .[0], length' |
  paste -sd' ')" '["MILK","lots"] 2'
same "events" "$(events)" 2
same "dead letters" "$(kafka consume dead | jq -sc 'map(select(."souk-topic" == "stock") | [."souk-offset", ."souk-reason", .key])')" \
  '[["5","QUANTITY_OVERFLOW","MUG"],["6","NOT_FOUND","x"],["7","INVALID","x"],["8","INVALID","x"]]'
same "the second run" "$(counts)" '[[0,0,0,0],[0,0,0,0],[0,0,0,0]]'

# --- Outputs, a new partition, and a restore under a running connector.
souk backup create "$folder/backup" > /dev/null 2>&1
cat >> "$folder/kafka.yaml" << EOF
  outputs:
    - {topic: levels, kind: stock}
    - {topic: orders, kind: orders, changesOnly: true}
EOF
connector_start "$(address 1)"
publishing() { [ "$(grep -c 'publishing changes' "$folder/connector.log")" = 2 ]; }
await "both outputs" 60 publishing
souk hold create MUG > /dev/null
order=$(souk hold create MUG -o json | jq -r .hold_id)
souk hold commit "$order" > /dev/null
published() { [ "$(kafka consume "$1" | jq -sc "map([.key, (.value | fromjson | $2)])")" = "$3" ]; }
await "the order, and no cart" 30 published orders .event "[[\"$order\",\"committed\"]]"
await "the levels" 30 published levels .available '[["MUG",7],["MUG",6],["MUG",5],["MUG",5]]'
receipt 10 | kafka produce stock
kafka grow events 40
seq 20 | awk '{ printf "%d\t{\"visitor_id\": \"v%d\", \"kind\": \"view\", \"sku_id\": \"MUG\"}\n", $1, $1 }' | kafka produce events
has_events() { [ "$(events)" = "$1" ]; }
await "the events of new partitions" 60 has_events 22
await "the receipt" 30 has MUG 17
node_stop 9

all_inputs
sed -i 's/kind: events/&, since: earliest/' "$folder/kafka.yaml" # the backup has no position for new partitions
connector_start "$(address 1)"
receipt 1 | kafka produce stock
await "the connector to resume" 60 has MUG 18
node_stop 1
rm -rf "$folder/node1"
node_up 1 --restore "$folder/backup"
await "the lost updates to be applied again" 60 has MUG 18
await "the lost events to be applied again" 60 has_events 22
same "a second connector" "$(counts)" '[[0,0,0,0],[0,0,0,0],[0,0,0,0]]'
if wait "${node_pid[9]}"; then fail "the first connector did not notice the second"; fi
grep -q SOURCE_SUPERSEDED "$folder/connector.log" || fail "the first connector did not say why it stopped"
document <<< 'outputs: [{topic: levels, kind: stock}]'
stops "Raise the output's epoch"

# --- A store that lacks the position, and a topic that lacks the records.
node_stop 1
rm -rf "$folder/node1"
node_up 1
souk location put berlin > /dev/null
stock_input
stops "this store has no position" --once
sleep 0.01
stock_input "onMissing: create, since: $(date -u +%FT%T.%3NZ)"
receipt 3 | kafka produce stock
same "since" "$(counts)" '[[1,1,0,0]]'

receipt 1000 | kafka produce stock
kafka retain stock 1
expired() { kafka offsets stock | awk '{ exit $1 != $2 }'; }
await "the records to expire" 60 expired
kafka retain stock -1
receipt 4 | kafka produce stock
stops "deleted offsets .* --skip-deleted" --once
same "--skip-deleted" "$(counts --skip-deleted)" '[[1,1,0,0]]'

kafka delete stock
await "the topic to be created again" 30 kafka create stock:1
stops "ends at 0" --once
for _ in $(seq 30); do receipt 1; done | kafka produce stock
stops "is not the one that was applied" --once
same "nothing of the new topic" "$(on_hand MUG)" 7
stock_input "epoch: 2, since: earliest"
same "a higher epoch" "$(counts)" '[[30,30,0,0]]'

# --- Records as other systems write them.
kafka create changes:1 sales:1 moves:1
printf '%b\n' '{"code": "A"}\t{"after": {"code": "A", "name": "A"}}' '{"code": "B"}\t{"after": {"code": "B", "name": "B"}}' \
  '{"code": "A"}' '{"id": "B"}' | kafka produce changes
printf 'c2\t{"customer_id": "c2", "kind": "purchase", "event_id": "order-1", "sku_id": "%s"}\n' A B A B | kafka produce sales
document <<< 'inputs: [{topic: changes, kind: catalog, map: {sku_id: after.code, name: after.name}}, {topic: sales, kind: events}]'
same "JSON keys, and events that share an id" "$(counts)" '[[4,3,0,1],[4,1,0,2]]'
document <<< 'inputs: [{topic: sales, kind: events, sharedEventIds: true}]'
for line in A:1 B:1 A:0; do
  printf 'c2\t{"customer_id": "c2", "kind": "purchase", "event_id": "order-2", "sku_id": "%s"}\n' "${line%:*}" | kafka produce sales
  same "the lines of an order, each after a restart" "$(counts)" "[[1,${line#*:},0,0]]"
done
same "SKUs after tombstones" "$(souk export catalog - --format jsonl 2> /dev/null | jq -sc 'map(.sku_id) | sort')" '["B","MUG"]'

# --- Units, of a SKU that is created later, and while Souk is away.
kafka create weights:1
weigh() { printf 'TEA\t{"sku": "TEA", "location_id": "berlin", "delta": %s, "unit": "%s"}\n' "$@" | kafka produce weights; }
document <<< 'inputs: [{topic: weights, kind: stock, onMissing: create}]'
weigh 9 kg
connector_start "$(address 1)"
unweighed() { [ "$(kafka consume dead | jq -s 'map(select(."souk-topic" == "weights")) | length')" = 1 ]; }
await "a weight of an unknown SKU to be rejected" 60 unweighed
printf 'sku,name,unit,unit_exponent\nTEA,Tea,kg,3\n' > "$folder/tea.csv"
souk import catalog "$folder/tea.csv" > /dev/null 2>&1
weigh 2 kg
await "kilograms as grams" 30 has TEA 2000
node_stop 1
weigh -0.25 kg
node_up 1
await "the weight that came during the outage" 60 has TEA 1750
unweighed || fail "an outage made a dead letter"
node_stop 9

# --- Triggers and carts, resumed after a stop without a repeat.
souk apply -f - > /dev/null << EOF
apiVersion: souk.dev/v1
kind: Merchandising
spec: {triggers: {abandonedCartDuration: 100ms, scanDuration: 100ms}}
EOF
souk sku put MUG --state active > /dev/null
kafka create triggers:1 carts:1
document <<< 'outputs: [{topic: triggers, kind: triggers}, {topic: carts, kind: holds, owner: cart-1}]'
souk hold create MUG --owner cart-2 > /dev/null
cart=$(souk hold create MUG --owner cart-1 -o json | jq -r .hold_id)
expected=""
for customer in ann ben; do
  souk customer consent $customer marketing granted > /dev/null
  souk events record cart_add MUG --customer $customer > /dev/null
  connector_start "$(address 1)"
  expected+="${expected:+,}[\"$customer\",\"ABANDONED_CART\"]"
  await "the trigger of $customer" 60 published triggers .kind "[$expected]"
  await "one owner's cart" 30 published carts .state "[[\"$cart\",\"held\"]]"
  node_stop 9
done

# --- A warehouse that is bound to a location.
souk key create --role warehouse --name shop --location berlin -o json 2> /dev/null | jq -r .secret > "$folder/key"
printf 'B\t{"sku": "B", "location_id": "%s", "delta": 1}\n' berlin hamburg berlin | kafka produce moves
document <<< 'inputs: [{topic: moves, kind: stock}]'
same "a location that the server refuses" "$(counts --api-key-file "$folder/key")" '[[3,2,0,1]]'
printf 'B\t{"sku": "B", "location_id": "%s", "delta": 1}\n' berlin hamburg berlin | kafka produce moves
document <<< 'inputs: [{topic: moves, kind: stock, locations: [paris, berlin]}]'
same "its locations" "$(counts --api-key-file "$folder/key")" '[[3,2,0,1]]'
same "a foreign location" "$(kafka consume dead | jq -sc 'map(select(."souk-topic" == "moves") | ."souk-offset")')" '["1","4"]'

# --- List prices.
kafka create prices:1
printf 'MUG\t%s\n' '{"sku_id": "MUG", "price": "10.90", "currency": "USD"}' \
  '{"sku_id": "MUG", "price": "9.90", "currency": "USD", "min_quantity": 10}' \
  '{"sku_id": "NONE", "price": "1", "currency": "USD"}' '{"sku_id": "MUG", "price": "8", "currency": "CHF"}' \
  '{"sku_id": "MUG", "currency": "CHF", "remove": true}' | kafka produce prices
document <<< 'inputs: [{topic: prices, kind: prices}]'
same "prices" "$(counts)" '[[5,4,0,1]]'
same "prices, again" "$(counts)" '[[0,0,0,0]]'
same "the SKU's prices" "$(souk price list MUG -o json | jq -c '[.list_prices[].price]')" '["10.90","9.90"]'
same "a quote" "$(souk price quote MUG:10 --currency USD -o json | jq -r '.prices[0].list_price')" 9.90
same "an unknown SKU's price" "$(kafka consume dead | jq -sc 'map(select(."souk-topic" == "prices") | [."souk-offset", ."souk-reason"])')" \
  '[["2","NOT_FOUND"]]'

# --- Orders: a late version, an unknown SKU, and a record that is only a line.
kafka create till:1
sale() { printf '%s\t{"orderNumber": "%s", "version": %d, "lines": [{"skuId": "%s", "quantity": %d}]}\n' "$1" "$@"; }
{
  sale A 1 MUG 1 && sale A 3 MUG 3 && sale A 2 MUG 2 && sale B 1 NONE 1
  printf 'A\t{"order_number": "A", "version": 4, "sku_id": "MUG", "quantity": 9}\n'
} | kafka produce till
document <<< 'inputs: [{topic: till, kind: orders, set: {source: till, location_id: berlin}}]'
same "orders" "$(counts)" '[[5,2,0,2]]'
same "orders, again" "$(counts)" '[[0,0,0,0]]'
same "the order" "$(souk export orders - --reference A --format jsonl 2> /dev/null | jq -c '[.source, .version, .granted]')" '["till",3,3]'
same "rejected orders" "$(kafka consume dead | jq -sc 'map(select(."souk-topic" == "till") | [."souk-offset", ."souk-reason"])')" \
  '[["3","NOT_FOUND"],["4","INVALID"]]'

document <<< 'inputs: [{topic: typo, kind: stock}]'
stops "no topic typo"
document <<< $'inputs: [{topic: stock, kind: stock}]\nproperties: {acks: 1}'
stops "kafka.yaml:8:.* sets acks itself"
