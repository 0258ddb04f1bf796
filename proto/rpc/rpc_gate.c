/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/rpc/rpc_gate.h"

#include "shard/base/assert.h"

enum {
    GATE_SECOND_US = 1000000,
};

static int64_t gate_wait_us(const struct rpc_gate *gate, int64_t now_us)
{
    uint64_t bytes_per_s = RPC_GATE_BYTES_PER_S_MIN;
    for (unsigned i = 0; i < RPC_GATE_SECONDS; i++) {
        const struct rpc_gate_second *second = &gate->seconds[i];
        if (second->number + RPC_GATE_SECONDS > now_us / GATE_SECOND_US &&
            second->answered_bytes > bytes_per_s) {
            bytes_per_s = second->answered_bytes;
        }
    }
    return (int64_t)(gate->open_bytes * GATE_SECOND_US / bytes_per_s);
}

static bool gate_exceeds(const struct rpc_gate *gate, int64_t now_us,
                         struct rpc_gate_call call, int64_t factor)
{
    if (gate->open_calls < RPC_GATE_OPEN_CALLS_MIN ||
        gate->open_bytes < RPC_GATE_OPEN_BYTES_MIN) {
        return false;
    }
    int64_t wait_us = gate_wait_us(gate, now_us) * factor;
    return wait_us > call.wait_max_us || wait_us > call.left_us / RPC_GATE_TIME_SHARE;
}

bool rpc_gate_strained(const struct rpc_gate *gate, int64_t now_us,
                       struct rpc_gate_call call)
{
    return gate_exceeds(gate, now_us, call, 2);
}

bool rpc_gate_enter(struct rpc_gate *gate, int64_t now_us, struct rpc_gate_call call)
{
    if ((call.yields && gate->open_calls >= RPC_GATE_OPEN_CALLS_MIN) ||
        (!call.exempt && gate_exceeds(gate, now_us, call, 1))) {
        return false;
    }
    gate->open_calls++;
    gate->open_bytes += call.request_bytes + RPC_GATE_CALL_BYTES;
    return true;
}

void rpc_gate_leave(struct rpc_gate *gate, int64_t now_us, uint64_t request_bytes,
                    bool answered)
{
    uint64_t bytes = request_bytes + RPC_GATE_CALL_BYTES;
    int64_t number = now_us / GATE_SECOND_US;
    struct rpc_gate_second *second = &gate->seconds[number % RPC_GATE_SECONDS];
    ASSERT(gate->open_bytes >= bytes);
    gate->open_calls--;
    gate->open_bytes -= bytes;
    if (second->number != number) {
        *second = (struct rpc_gate_second){.number = number};
    }
    second->answered_bytes += answered ? bytes : 0;
}
