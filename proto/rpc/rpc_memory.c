/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Charges a server's calls to the process's working memory (shard/base/working_memory.h), and
 * refuses new calls while it is short, before their requests are decoded.
 */
#include "proto/rpc/rpc_private.h"
#include "shard/base/working_memory.h"

enum {
    RPC_MEMORY_CALL_BYTES =
        12 << 10, /* about what an open call takes here and in C-core */
};

/* Memory is at least short. */
static bool memory_refuses(const struct rpc_call *call, enum working_memory_level level)
{
    bool large = call->payload != NULL &&
                 rpc_bytes_size(call->payload) > WORKING_MEMORY_SMALL_BYTES;
    if (call->payload == NULL || call->binding->context == call->seat->server->health) {
        return false; /* a client stream is judged by its messages */
    }
    switch (call->pass.priority) {
    case RPC_PRIORITY_LOW:
        return true;
    case RPC_PRIORITY_NORMAL:
        return large || level >= WORKING_MEMORY_CRITICAL;
    case RPC_PRIORITY_CRITICAL:
    case RPC_PRIORITY_HIGH:
        return large && level >= WORKING_MEMORY_CRITICAL;
    }
    UNREACHABLE();
}

static enum status memory_refuse(struct problem *problem)
{
    return problem_set(problem, STATUS_OVERLOADED, "",
                       "requests in flight use all of this node's working memory; "
                       "retry after a pause");
}

enum status rpc_memory_admit_message(const struct arena *arena, struct problem *problem)
{
    return working_memory_level() < WORKING_MEMORY_CRITICAL ||
                   working_memory_keeps(arena->request, arena->used_bytes)
               ? STATUS_OK
               : memory_refuse(problem);
}

enum status rpc_memory_admit(struct rpc_call *call, struct problem *problem)
{
    if (!call->seat->server->options.charges_memory) {
        return STATUS_OK;
    }
    enum working_memory_level level = working_memory_level();
    if (level != WORKING_MEMORY_AMPLE && memory_refuses(call, level)) {
        metric_add(METRIC_RPC_SHED_MEMORY, 1);
        return memory_refuse(problem);
    }
    /* A stream may stay open for days, so only its messages can have the overdraft. */
    bool unary = call->method->kind == RPC_UNARY;
    arena_charge(&call->arena, unary ? call : NULL);
    if (unary) {
        rpc_memory_charge(call, RPC_MEMORY_CALL_BYTES);
    }
    return STATUS_OK;
}

void rpc_memory_charge(struct rpc_call *call, size_t bytes)
{
    if (call->arena.charged) {
        call->charged_bytes += bytes;
        working_memory_add(bytes);
    }
}

void rpc_memory_discharge(struct rpc_call *call)
{
    if (call->arena.charged) {
        arena_reset(&call->arena);
        call->arena.charged = false;
        working_memory_remove(call->charged_bytes);
        call->charged_bytes = 0;
        working_memory_release(call);
    }
}
