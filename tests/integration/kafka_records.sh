#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# targets: soukd souk
# timeout: 600
# all: only
# souk kafka over TLS with SASL: times, envelopes, lists, repeated records, and records that Souk or Kafka refuses.
# shellcheck disable=SC2119 # the options of counts are optional
# shellcheck source=cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=kafka.bash
. "$(dirname "$0")/kafka.bash"
cluster_begin "$1"

mkdir "$folder/node8"
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 1 -subj "/CN=$loopback" \
  -addext "subjectAltName=IP:$loopback" -keyout "$folder/key.pem" -out "$folder/ca.pem" 2> /dev/null
cat "$folder/key.pem" "$folder/ca.pem" > "$folder/broker.pem"
cat > "$folder/node8/extra.properties" << EOF
listeners=PLAINTEXT://$broker,CONTROLLER://$loopback:9093,SASL_SSL://$loopback:9094
advertised.listeners=PLAINTEXT://$broker,SASL_SSL://$loopback:9094
listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_SSL:SASL_SSL
ssl.keystore.type=PEM
ssl.keystore.location=$folder/broker.pem
sasl.enabled.mechanisms=PLAIN
listener.name.sasl_ssl.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_shop="right";
EOF
password() {
  printf '%s\n' security.protocol=sasl_ssl "ssl.ca.location=$folder/ca.pem" sasl.mechanism=PLAIN sasl.username=shop \
    "sasl.password=$1" > "$folder/secrets"
}
spec() { broker=$loopback:9094 document <<< "propertiesFile: $folder/secrets"$'\n'"$1"; }
input() { spec "inputs: [{topic: $1, kind: $2${3:+, $3}}]"; }
souk() { souk_at 1 "$@"; }
put() { printf '%b\n' "${@:2}" | kafka produce "$1"; }
letters() { kafka consume dead | jq -sc "map(select(.\"souk-topic\" == \"$1\") | $2)"; }
rows() { souk export "$1" - --format jsonl 2> /dev/null | jq -sc "$2"; }

broker_begin
node_up 1 --message-max-bytes 65536
souk location put berlin > /dev/null
for sku in A B C D E F G H; do souk sku put $sku --name $sku > /dev/null; done
kafka create dead:1:max.message.bytes=3000:cleanup.policy=compact counts:1 levels:1 items:1 cloud:2 prices:1 web:1 \
  receipts:1 unclean:1 orders:1 tiny:1:max.message.bytes=100
berlin='set: {location_id: berlin}'
input counts stock "$berlin"
password wrong
stops "Authentication failed" --once --outage 1s
password right

# --- A record without a time has Kafka's, and records of one millisecond keep their order.
souk stock set A berlin 100 > /dev/null
instant="{\"timestamp\": $(date +%s%3N)}"
put counts 'A\t{"sku": "A", "quantity": 102}' 'B\t{"sku": "B", "delta": 5}\t'"$instant"
souk stock adjust A berlin -100 > /dev/null
same "a count and a receipt" "$(counts)" '[[2,2,0,0]]'
put counts 'B\t{"sku": "B", "quantity": 9}\t'"$instant" 'B\t{"sku": "B", "delta": -1}\t'"$instant" \
  'B\t{"sku": "B", "delta": -1}\t{"timestamp": 4000000000000}'
same "a clock that is ahead" "$(counts)" '[[3,3,0,0]]'
same "stock by Kafka's times" "$(on_hand A) $(on_hand B)" "2 7"

# --- Debezium, also in Confluent's frame.
level() { printf '{"sku": "%s"}\\t\\0\\0\\0\\0\\01{"op": "%s", "%s": {"sku": "%s", "quantity": %s}}' "$1" "$2" "$3" "$1" "$4"; }
put levels "$(level C c after 40)" "$(level C d before 40)" '{"sku": "C"}' "$(level D c after 5)" "$(level D u after -1)" \
  "$(level E r after 3)" '{"sku": "E"}'
input levels stock "$berlin, map: {sku_id: after.sku, quantity: after.quantity}"
same "change events" "$(counts)" '[[7,6,1,0]]'
same "deleted and negative levels" "$(on_hand C) $(on_hand D) $(on_hand E)" "0 0 0"
input items catalog 'binaryDecimal: {price: 2}'
put items '{"sku": "A"}\t{"op": "d", "before": {"sku": "A", "name": ""}}' '{"sku": "A"}'
same "the deletion of a SKU with stock" "$(counts) $(rows catalog 'map(select(.state == "retired").sku_id)')" '[[2,1,1,0]] ["A"]'
put items 'A\t{"op": "c", "after": {"sku": "A", "price": "BM4=", "currency": "EUR"}}'
same "its return" "$(counts) $(rows catalog 'map(select(.sku_id == "A") | .state, .price)')" '[[1,1,0,0]] ["active","12.30"]'

# --- CloudEvents count once, in either mode, in any partition and after a restart.
cloud() { printf '%s\\t{"specversion": "1.0", "source": "/wms", "type": "%s", "id": "%s", "data": %s}' "$@"; }
input cloud stock "$berlin, where: {type: moved}"
put cloud "$(cloud a moved 1 '{"sku": "F", "delta": 4}')" "$(cloud a planned 2 '{"sku": "F", "delta": 50}')"
same "structured events" "$(counts)" '[[2,1,1,0]]'
for key in a:1 d:1 d:3; do
  printf '%s\t{"sku": "F", "delta": 4}\t{"headers": {"ce_source": "/wms", "ce_type": "moved", "ce_id": "%s"}}\n' "${key%:*}" "${key#*:}"
done | kafka produce cloud
same "binary events" "$(counts) $(on_hand F)" '[[3,1,0,0]] 8'
input prices prices 'set: {currency: USD}'
put prices "$(cloud F set 1 '{"sku": "F", "price": 10}')" "$(cloud F set 2 '{"sku": "F", "price": 12}')" "$(cloud F set 1 '{"sku": "F", "price": 10}')"
same "a late repeat of a price" "$(counts) $(rows prices 'map(.price)')" '[[3,2,0,0]] ["12.00"]'
snapshot() { cloud F read 3 '{"op": "r", "after": {"sku": "F", "price": 9, "qty": '"$1"', "group": "Garden"}}'; }
input prices prices 'set: {currency: USD}, vendor: none'
put prices "$(snapshot 2)" "$(snapshot 5)" "$(snapshot 2)"
same "a snapshot with one id and an unknown word" "$(counts) $(rows prices length)" '[[3,2,0,0]] 3'

# --- Lists.
order='c\t{"event": "Order Completed", "messageId": "m", "userId": "c", "properties": {"products": [{"sku": "A"}, {"sku": "B", "quantity": 3}]}}'
input web events
put web 'c\t{"event": "view", "userId": "c", "sku": "A"}' "$order"
same "an order of two products" "$(counts)" '[[2,3,0,0]]'
put web "$order"
same "its repeat" "$(counts) $(rows events 'map(.quantity) | add')" '[[1,0,0,0]] 5'
input receipts stock "$berlin, expand: lines, recordId: note"
note() { put receipts 'n\t{"note": 7, "lines": [{"sku": "G", "delta": 1}, {"sku": "'"$1"'", "delta": 2}, {"sku": "G", "delta": 4}]}'; }
note TYPO
same "a list with a bad item" "$(counts) $(letters receipts '."souk-items"')" '[[1,2,0,1]] ["2"]'
note G
same "the corrected list" "$(counts) $(on_hand G)" '[[1,1,0,0]] 7'
put receipts 'n\t{"note": 7, "lines": [{"sku": "G", "delta": 1}, {"sku": "G", "delta": 9}, {"sku": "G", "delta": 4}]}'
same "a changed amount" "$(counts) $(on_hand G)" '[[1,0,0,0]] 7'

# --- The last run applied the record after a list that it rejected, and ended before its checkpoint.
put unclean 'k\t{"lines": [{"sku": "G", "delta": 100}, {"sku": "G", "delta": 200}]}' 'k\t{"lines": [{"sku": "G", "delta": 1}]}' \
  'k\t{"lines": [{"sku": "G", "delta": 10}, {"sku": "G", "delta": 20}]}'
souk call StockService/StreamStockUpdates - > /dev/null << EOF
{"open": {"source_id": "shop:unclean:0", "allow_gaps": true, "manual_checkpoints": true}}
{"batch": {"sequences": [2], "updates": [{"sku_id": "G", "location_id": "berlin", "delta": 1}]}}
EOF
input unclean stock "$berlin, expand: lines"
same "another expand after an unclean exit" "$(counts) $(on_hand G)" '[[3,2,0,1]] 38'

# --- An order's units leave at the record's time, so a later count includes them.
put orders "$(cloud o sold 1 '{"source": "till", "order_number": "1", "version": 1, "lines": [{"sku_id": "H", "quantity": 2, "shipped": 2}]}')"
souk stock set H berlin 10 > /dev/null
input orders orders "$berlin"
same "a shipped order" "$(counts) $(on_hand H)" '[[1,1,0,0]] 10'

# --- No record stops the connector.
{
  printf 'p\t{"customer_id": "p", "profile_id": "p%d", "kind": "view", "sku_id": "A"}\n' $(seq 17) 1
  printf '\t%s\n' 'without a key' "$(openssl rand -hex 4000)"
} | kafka produce web
printf 'G\t{"sku": "G", "price": 1, "currency": "USD", "min_quantity": %d}\n' $(seq 300) | kafka produce prices
jq -nc '{sku: "I"}, ([range(30) | {key: "a\(.)", value: ("x" * 4000)}] | from_entries) + {sku: "HUGE"}, {sku: "J"}' |
  sed 's/^/k\t/' | kafka produce items
spec 'inputs: [{topic: web, kind: events}, {topic: items, kind: catalog}, {topic: prices, kind: prices}]'
same "refused records" "$(counts | jq -c '[.[0], .[1], .[2][1] + .[2][3]]')" '[[20,17,0,3],[3,2,0,1],300]'
same "their letters" "$(letters web '[."souk-reason", ."souk-too-large"]')" '[["QUANTITY_LIMIT",null],["INVALID",null],["INVALID","true"]]'
same "a record over Souk's limit" "$(letters items '."souk-reason"')" '["TOO_LARGE"]'
same "too many prices" "$(letters prices '."souk-reason"' | jq -c unique)" '["QUANTITY_LIMIT"]'
sed -i 's/deadLetterTopic: dead/deadLetterTopic: tiny/' "$folder/kafka.yaml"
put web 'x\tnot JSON'
same "a topic that takes no letter" "$(counts)" '[[1,0,0,1],[0,0,0,0],[0,0,0,0]]'
grep -q 'tiny refuses the dead letter of web:0' "$folder/connector.log" || fail "the letter was not logged"

spec 'outputs: [{topic: tiny, kind: stock}]'
connector_start "$(address 1)"
await "the output to pass what its topic refuses" 60 grep -q 'publishing changes' "$folder/connector.log"
same "unpublished levels" "$(letters tiny .key | jq -r 'unique | add')" ABCDEFGH
node_stop 9
