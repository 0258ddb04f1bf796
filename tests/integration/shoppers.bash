# SPDX-License-Identifier: Apache-2.0
# cluster.bash, and load whose history is judged by the simulator's checkers:
#     while_shopping NAME COMMAND...  shoppers call nodes 1, 2, 3 before, while and after it runs
#     judged NAME NODE                their history with the ledger as it is now; replicas agree
# $RANDOM follows from the seed, which SOUK_SEED may name.
. "$(dirname "$0")/cluster.bash"
seed=${SOUK_SEED:-$((SRANDOM % 1000000000))}
RANDOM=$seed
echo "# SOUK_SEED=$seed"
node_settings="--log-segment-bytes $((2 << 20))" # a new node writes a whole one of zeros
lag_under_load=20 # entries: some are always on their way

shoppers_hear() { # SIGNAL, as in shoppers.c
  kill "-$1" "$shoppers_pid" || fail "the shoppers ended too soon"
  await "the shoppers to hear $1" 20 grep -qx "heard $((++shoppers_heard))" "$shoppers_log"
}

while_shopping() {
  local name=$1 their_seed=$RANDOM nodes
  shift
  nodes=$(addresses)
  shoppers_log=$folder/shoppers-$name.log shoppers_heard=0
  $clients_in "$bin/shoppers" run "$name" "$nodes" $their_seed "${SOUK_CALLS_PER_S:-1000}" \
    > "$folder/$name.calls" 2> "$shoppers_log" &
  shoppers_pid=$!
  await "$name: shoppers to be under way" 30 grep -q "under way" "$shoppers_log"
  "$@"
  shoppers_hear TERM
  wait $shoppers_pid || fail "$name: $(tail -n 1 "$shoppers_log")"
  echo "# $name: $(tail -n 1 "$shoppers_log")"
}

# The node that was hit keeps up again, and gets its shoppers back.
rejoined() { # NODE
  await_settled "$1" "1, 2, 3" $lag_under_load
  shoppers_hear HUP
}

replace_node_3() {
  rm -rf "$folder/node3"
  node_port[4]=${node_port[3]}
  node_up 4 --join "$(peer_address 1)"
  souk_at 1 node 3 2>&1 | grep -q 'node 4 has taken' || fail "node 4 passes for node 3"
  souk_at 1 cluster remove-node 3 > /dev/null || fail "cluster remove-node"
  await_settled 4 "1, 2, 4" $lag_under_load
}

# Neither a search that ran out (exit 3) nor a fact that was forgotten is a pass.
history_judged() { # NAME NODE
  local verdict
  cp "$folder/$1.calls" "$folder/$1.history"
  $clients_in "$bin/shoppers" audit "$1" "$(address "$2")" >> "$folder/$1.history" || fail "$1: no ledger"
  verdict=$("$bin/souk-check" --json "$folder/$1.history") && [[ $verdict == *'"forgotten":0,'* ]] ||
    fail "$1: $verdict"
  echo "# $1: $verdict"
}

# Rows come from leaders; the digests say that the other replicas have the same.
judged() {
  history_judged "$@"
  verified "$2" 1 2 3 4
}
