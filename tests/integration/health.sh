#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# timeout: 120
# Both health checks mean "caught up and able to serve"; liveness answers from the start.
# shellcheck source=cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=probes.bash
. "$(dirname "$0")/probes.bash"
/usr/bin/python3 -c 'import grpc' 2> /dev/null || skip "python3-grpcio is missing; run deploy/install-deps"
cluster_begin "$1"
node_settings="--raft-tick-ms 40"

grpc_health_is() { # NODE SERVING|NOT_SERVING: of the server, and of one service
  /usr/bin/python3 - "$(address "$1")" "$2" << 'END'
import grpc, sys
check = grpc.insecure_channel(sys.argv[1]).unary_unary("/grpc.health.v1.Health/Check")
wanted = {"SERVING": b"\x08\x01", "NOT_SERVING": b"\x08\x02"}[sys.argv[2]]
names = [b"", b"\x0a\x14souk.v1.StockService"]
sys.exit(any(check(name, timeout=5) != wanted for name in names))
END
}

node_up 1
is_ready 1 || fail "a standalone node is not ready at once"
souk_at 1 location put berlin > /dev/null
souk_at 1 sku put MUG --name Mug > /dev/null
souk_at 1 stock set MUG berlin 100 > /dev/null
souk_at 1 cluster init > /dev/null 2>&1

kill -STOP "${node_pid[1]}"
node_start 2 --join "$(peer_address 1)"
await "node 2 to be live while it starts" 10 probe_says 2 /health/live "live 200"
probe_says 2 /health/ready "starting*503" || fail "a starting node: $(probe 2 /health/ready)"
kill -CONT "${node_pid[1]}"
echo "ok - liveness answers before the node serves"

end=$((SECONDS + 40))
until is_ready 2; do [ $SECONDS -lt $end ] || fail "node 2 never became ready"; done
cluster_is 2 "all(any(r['node_id'] == 2 for r in s['replicas']) for s in c['shards'])" > /dev/null ||
  fail "ready before every shard has taken node 2 in"
souk_at 2 rec C-1 > "$folder/rec.out" 2>&1 || fail "rec: $(cat "$folder/rec.out")"
! grep -q '^incomplete' "$folder/rec.out" || fail "ready without coverage: $(cat "$folder/rec.out")"
grpc_health_is 2 SERVING || fail "gRPC health of a ready node"
echo "ok - a joining node is ready only when it has its shards"

await_settled 1 "1, 2"
node_kill 1
await "node 2 to miss its quorum" 30 probe_says 2 /health/ready "no quorum*503"
grpc_health_is 2 NOT_SERVING || fail "gRPC health without a quorum"
probe_says 2 /health/live "live 200" || fail "a node without a quorum is not live"
probe_says 2 /metrics "* souk_ready 0 *" || fail "the gauge without a quorum"
node_start 1
await_ready 1 2
grpc_health_is 2 SERVING || fail "gRPC health after the quorum is back"
echo "ok - without a quorum both checks fail, and recover with it"
