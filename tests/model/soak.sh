#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: test_mixed_model test_order_model test_shards_model test_stock_model
# all: only
# ci: never, because its seeds differ on every run
# soak: only
# Fresh seeds for each model in turn.
set -eu
first=${SOUK_SOAK_SEED:-$((1000000 + SRANDOM))}
programs=$1/bin/tests

run() { # SEED PROGRAM TEST
  local output
  # A filter that matches no test would also exit with 0.
  if ! output=$(SOUK_TEST_LONG='' SOUK_SEED=$1 "$programs/$2" --filter="$3" 2>&1) ||
    [[ $output != *'Tested: 1 | Passing: 1 '* ]]; then
    echo "$output"
    echo "FAIL: SOUK_SEED=$1 $programs/$2 --filter='$3'"
    exit 1
  fi
}

for ((seed = first; seed == first || SECONDS < ${SOUK_SOAK_SECONDS:-10}; seed++)); do
  echo "# seed $seed"
  run "$seed" test_mixed_model 'mixed_model/all_features_*'
  run "$seed" test_mixed_model 'transfer_model/each_incoming_*'
  run "$seed" test_stock_model 'stock_model/a_hundred_thousand_*'
  # In these two, seeds from a million on split shards, and lower ones run longer.
  for variant in "$seed" $((seed % 1000000)); do
    run "$variant" test_order_model 'order_model/orders_over_*'
    run "$variant" test_shards_model 'shards_model/holds_over_*'
  done
done
echo "ok - every model agrees in $((seed - first)) seeds from $first"
