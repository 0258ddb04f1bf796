/* SPDX-License-Identifier: Apache-2.0 */
#include "server/host/shard_call.h"
#include "shard/replica/replica.h"

enum {
    /* What a call costs beside its commands: the structs and the answer. */
    SHARD_CALL_FIXED_BYTES = 512,
};

void shard_call_init_propose(struct shard_call *call, uint64_t shard_id,
                             const struct slice *commands, size_t command_count,
                             struct replica_outcome *outcomes)
{
    memset(call, 0, sizeof *call);
    list_init(&call->link);
    call->shard_id = shard_id;
    call->kind = SHARD_CALL_PROPOSE;
    call->commands = commands;
    call->command_count = command_count;
    call->outcomes = outcomes;
}

void shard_call_init_read(struct shard_call *call, uint64_t shard_id,
                          const struct replica_query *query,
                          struct replica_answer *answer)
{
    memset(call, 0, sizeof *call);
    list_init(&call->link);
    call->shard_id = shard_id;
    call->kind = SHARD_CALL_READ;
    call->query = query;
    call->answer = answer;
}

void shard_call_init_transfer(struct shard_call *call, uint64_t shard_id,
                              uint64_t replica_id)
{
    memset(call, 0, sizeof *call);
    list_init(&call->link);
    call->shard_id = shard_id;
    call->kind = SHARD_CALL_TRANSFER;
    call->transfer_to = replica_id;
}

void shard_call_init_node(struct shard_call *call, uint64_t node_id,
                          struct slice question)
{
    memset(call, 0, sizeof *call);
    list_init(&call->link);
    call->shard_id = DIRECTORY_SHARD_ID;
    call->kind = SHARD_CALL_NODE;
    call->at_node = node_id;
    call->question = question;
}

size_t shard_call_bytes(const struct shard_call *call)
{
    size_t bytes = SHARD_CALL_FIXED_BYTES;
    for (size_t i = 0; call->kind == SHARD_CALL_PROPOSE && i < call->command_count; i++) {
        bytes += call->commands[i].size;
    }
    return bytes;
}

static enum priority shard_call_priority(const struct shard_call *call,
                                         enum replica_kind kind)
{
    if (call->kind == SHARD_CALL_PROPOSE) {
        return replica_command_priority(kind, call->commands[0]);
    }
    if (call->kind == SHARD_CALL_MULTI || call->fresh.since_us != 0) {
        return PRIORITY_PERSONAL; /* recommendations and stale reads */
    }
    /* A hold reads kits, prices and its buyer first. A commit reads its hold and its outcome. */
    return call->kind == SHARD_CALL_READ && replica_query_is_bulk(call->query)
               ? PRIORITY_HOLD
               : PRIORITY_FINISH;
}

bool shard_call_fits(const struct shard_call *call, enum replica_kind kind, size_t queued,
                     size_t size)
{
    return queued <= priority_limit(PRIORITY_PERSONAL, size) ||
           queued <= priority_limit(shard_call_priority(call, kind), size);
}
