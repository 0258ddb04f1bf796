/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Admission of the unary calls of one method. A server that takes all that comes ends up
 * working only for callers who have given up; so a call is refused, before it is even unpacked,
 * when those that are open would take too much of its time.
 *
 * How long they take is what is open divided by the rate at which calls are answered (Little,
 * "A Proof for the Queuing Formula", 1961). The rate is the best of the last seconds, so that a
 * pause, such as an election, is waited out. Pure; one thread. All zero is a fresh gate.
 */
#ifndef SOUK_PROTO_RPC_RPC_GATE_H
#define SOUK_PROTO_RPC_RPC_GATE_H

#include <stdbool.h>
#include <stdint.h>

enum {
    RPC_GATE_CALL_BYTES = 256, /* what a call weighs beside its request */
    RPC_GATE_SECONDS = 4,
    /* Below either nobody is refused: so few are no queue, however long they take. */
    RPC_GATE_OPEN_CALLS_MIN = 8,
    RPC_GATE_OPEN_BYTES_MIN = 64 << 10,
    /* Believed of a server that has had no occasion to show more. */
    RPC_GATE_BYTES_PER_S_MIN = 256 << 10,
    /* The wait may be this part of a call's time; the rest is for what the estimate misses. */
    RPC_GATE_TIME_SHARE = 3,
    /* How long low-priority calls yield after a high-priority one found its gate strained. */
    RPC_GATE_YIELD_US = 1000000,
};

struct rpc_gate {
    uint64_t open_calls;
    uint64_t open_bytes;
    struct rpc_gate_second {
        int64_t number;
        uint64_t answered_bytes;
    } seconds[RPC_GATE_SECONDS];
};

struct rpc_gate_call {
    uint64_t request_bytes;
    int64_t left_us;     /* until its deadline; above 0 */
    int64_t wait_max_us; /* however far that is */
    bool exempt;         /* it is counted, and never refused */
    bool yields;         /* to other work: at most RPC_GATE_OPEN_CALLS_MIN may be open */
};

/* Is the gate at least halfway to refusing this call? */
bool rpc_gate_strained(const struct rpc_gate *gate, int64_t now_us,
                       struct rpc_gate_call call);
/* True: it is open from now on, until rpc_gate_leave. Times are monotonic. */
bool rpc_gate_enter(struct rpc_gate *gate, int64_t now_us, struct rpc_gate_call call);
/* `answered`: its work was done, and in time. */
void rpc_gate_leave(struct rpc_gate *gate, int64_t now_us, uint64_t request_bytes,
                    bool answered);

#endif
