# SPDX-License-Identifier: Apache-2.0
# A real broker and `souk kafka`, after cluster.bash. The broker is "node" 8, and the connector 9.
# shellcheck disable=SC2034,SC2154 # the variables of cluster.bash
kafka_tools=$(dirname "${BASH_SOURCE[0]}")/../lib/kafka
broker=$loopback:9092

kafka() { "$kafka_tools/client.py" "$broker" "$@"; }
same() { [ "$2" = "$3" ] || fail "$1: '$2', not '$3'"; }

broker_start() {
  "$kafka_tools/broker.sh" "$bin/.." "$folder/node8" "$loopback" 9092 9093 >> "$folder/broker.log" 2>&1 &
  node_pid[8]=$!
}

broker_begin() {
  "$kafka_tools/broker.sh" "$bin/.." || skip "Kafka cannot be installed"
  broker_start
}

# The rest of the document's spec comes from standard input.
document() {
  printf '%s\n' 'apiVersion: souk.dev/v1' 'kind: KafkaConnector' 'spec:' '  name: shop' \
    "  brokers: $broker" '  deadLetterTopic: dead' > "$folder/kafka.yaml"
  sed 's/^/  /' >> "$folder/kafka.yaml"
}

connector_start() { # ADDRESSES
  "$bin/souk" --address "$1" kafka "$folder/kafka.yaml" >> "$folder/connector.log" 2>&1 &
  node_pid[9]=$!
}

on_hand() { souk_at 1 stock get "$1" -o json | jq '[.levels[].on_hand] | add'; }
has() { [ "$(on_hand "$1")" = "$2" ]; } # SKU UNITS
values() { kafka consume "$1" | jq -c '.value | fromjson'; }

once() { souk_at 1 kafka "$folder/kafka.yaml" --once -o json "$@" 2>> "$folder/connector.log"; }
counts() { once "$@" | jq -c '[.topics[] | [.records, .applied, .skipped, .rejected]]'; }
stops() { # PATTERN [OPTION...]
  local said
  if said=$(timeout 60 "$bin/souk" --address "$(address 1)" kafka "$folder/kafka.yaml" "${@:2}" 2>&1); then
    fail "the connector did not stop for '$1'"
  fi
  grep -qE -e "$1" <<< "$said" || fail "not '$1': $said"
}
