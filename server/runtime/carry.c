/* SPDX-License-Identifier: Apache-2.0 */
#include "server/runtime/carry.h"

#include <stdlib.h>

#include "server/host/read_index.h"
#include "server/runtime/runtime_private.h"
#include "shard/base/encode.h"
#include "shard/base/feature_level.h"
#include "shard/base/memory.h"
#include "shard/replica/envelope.h"

enum {
    /* Behind it the parcel is told again, so that none is on its way twice for long. */
    CARRY_TIME_US = 1000000,
    CARRY_MESSAGE = READ_MESSAGE_KINDS_END,
    CARRY_BATCH_BYTES = 64 << 10, /* a batch takes no further command */
    CARRY_OPEN_MAX = 32,          /* batches being filled */
    CARRY_PROBE_US = 100000,
};

/* --- Single commands ----------------------------------------------------------------- */

struct carried {
    struct shard_call call;
    struct slice command; /* behind the struct */
    struct replica_outcome outcome;
    struct arena arena; /* apply works in it; nobody reads what is there */
};

static void carry_done(struct shard_call *call)
{
    struct carried *carried = CONTAINER_OF(call, struct carried, call);
    arena_close(&carried->arena);
    free(carried);
}

static void carry_one(struct runtime *runtime, const struct shard_call *batch,
                      struct slice command)
{
    struct carried *carried = memory_zalloc(sizeof *carried + command.size);
    memcpy(carried + 1, command.data, command.size);
    carried->command = slice_of(carried + 1, command.size);
    shard_call_init_propose(&carried->call, batch->shard_id, &carried->command, 1,
                            &carried->outcome);
    arena_init(&carried->arena, NULL, 0, 0);
    carried->call.arena = &carried->arena;
    carried->call.deadline_us = batch->deadline_us;
    carried->call.done = carry_done;
    if (runtime_submit(runtime, &carried->call) != STATUS_OK) {
        carry_done(&carried->call);
    }
}

/* --- Batches ------------------------------------------------------------------------- */

struct batch {
    struct shard_call call;
    struct runtime *runtime;
    bool received;
    struct slice message; /* behind the commands */
    struct slice commands[];
};

/* A full disk or memory refuses some kinds of command, and so the batch; the others must pass. */
static void batch_done(struct shard_call *call)
{
    struct batch *batch = CONTAINER_OF(call, struct batch, call);
    bool repeats = call->status != STATUS_OK && call->status != STATUS_OVERLOADED &&
                   call->status != STATUS_DRAINING;
    for (size_t i = call->decided_count; repeats && i < call->command_count; i++) {
        carry_one(batch->runtime, call, batch->commands[i]);
    }
    free(batch);
}

/* Returns the number of commands, or 0 if the message is malformed. `out` may be NULL. */
static size_t batch_parse(struct slice message, struct slice *out)
{
    struct reader reader;
    size_t count = 0;
    reader_init(&reader, message);
    (void)read_u8(&reader);
    for (; !reader.failed && reader_left(&reader) > 0; count++) {
        struct slice command = read_bytes(&reader);
        if (out != NULL) {
            out[count] = command;
        }
    }
    return reader.failed ? 0 : count;
}

static void batch_submit(struct runtime *runtime, struct moment now, uint64_t shard_id,
                         struct slice message, bool received)
{
    size_t count = batch_parse(message, NULL);
    if (count == 0) {
        return;
    }
    struct batch *batch =
        memory_alloc(sizeof *batch + count * sizeof batch->commands[0] + message.size);
    batch->runtime = runtime;
    batch->received = received;
    batch->message = slice_of(memcpy(&batch->commands[count], message.data, message.size),
                              message.size);
    (void)batch_parse(batch->message, batch->commands);
    shard_call_init_propose(&batch->call, shard_id, batch->commands, count, NULL);
    batch->call.deadline_us = now.monotonic_us + CARRY_TIME_US;
    batch->call.done = batch_done;
    batch->call.travel.from_elsewhere = true; /* it is never forwarded as a call */
    if (runtime_submit(runtime, &batch->call) != STATUS_OK) {
        free(batch);
    }
}

struct open_batch {
    uint64_t shard_id;
    struct buffer message;
    struct buffer
        last; /* a command that is not in the message yet, because the next may join it */
};

static void open_batch_add(struct open_batch *open, struct slice command)
{
    if (envelope_join(&open->last, command)) {
        return;
    }
    if (open->message.size == 0) {
        encode_u8(&open->message, CARRY_MESSAGE);
    } else {
        encode_bytes(&open->message, buffer_slice(&open->last));
    }
    buffer_clear(&open->last);
    buffer_append_slice(&open->last, command);
}

static void open_batch_submit(struct loop *loop, struct moment now,
                              struct open_batch *open)
{
    encode_bytes(&open->message, buffer_slice(&open->last));
    buffer_close(&open->last);
    batch_submit(loop->runtime, now, open->shard_id, buffer_slice(&open->message), false);
    buffer_close(&open->message);
}

void carry_submit(struct loop *loop, struct moment now)
{
    struct open_batch batches[CARRY_OPEN_MAX];
    size_t count = 0;
    struct host_parcel taken;
    const uint32_t level = runtime_cluster_level(loop->runtime);
    while (host_take_parcel(loop->host, now, level, &taken)) {
        uint64_t shard_id = 0;
        size_t at = 0;
        if (!runtime_owner(loop->runtime, taken.parcel.kind, taken.parcel.hash,
                           &shard_id)) {
            continue;
        }
        while (at < count && batches[at].shard_id != shard_id) {
            at++;
        }
        if (at == CARRY_OPEN_MAX) {
            at = shard_id % CARRY_OPEN_MAX;
            open_batch_submit(loop, now, &batches[at]);
        } else if (at == count) {
            batches[count++] = (struct open_batch){0};
        } else if (batches[at].message.size + batches[at].last.size >=
                   CARRY_BATCH_BYTES) {
            open_batch_submit(loop, now, &batches[at]);
        }
        batches[at].shard_id = shard_id;
        open_batch_add(&batches[at], taken.parcel.command);
    }
    for (size_t i = 0; i < count; i++) {
        open_batch_submit(loop, now, &batches[i]);
    }
}

/* Without a replica, this node learns of a new leader only from responses. So now and then a
 * batch is sent as single commands. */
static uint64_t carry_leader(struct loop *loop, struct moment now, uint64_t shard_id)
{
    const struct replica *replica = host_replica(loop->host, shard_id);
    if (replica != NULL) {
        return replica_leads(replica) ? 0
                                      : replica_node_of(replica, replica_leader(replica));
    }
    struct runtime_place *place = runtime_find(loop->runtime, shard_id);
    if (now.monotonic_us < place->probe_us) {
        return place->leader_node_id;
    }
    place->probe_us = now.monotonic_us + CARRY_PROBE_US;
    return 0;
}

bool carry_forward(struct loop *loop, struct moment now, struct shard_call *call)
{
    const struct runtime_network *network = loop->network;
    if (call->done != batch_done || network == NULL ||
        runtime_cluster_level(loop->runtime) < FEATURE_LEVEL_3) {
        return false;
    }
    const struct batch *batch = CONTAINER_OF(call, struct batch, call);
    uint64_t node_id = batch->received ? 0 : carry_leader(loop, now, call->shard_id);
    if (node_id == 0 || node_id == loop->node_id ||
        !network->connected(network->context, node_id)) {
        return false;
    }
    network->send(network->context, &(struct host_message){.shard_id = call->shard_id,
                                                           .to_node_id = node_id,
                                                           .mail = REPLICA_MAIL_ENTRIES,
                                                           .bytes = batch->message});
    call->status = STATUS_OK;
    loop_end_call(loop, call);
    return true;
}

bool carry_receive(struct loop *loop, struct moment now,
                   const struct host_message *message)
{
    bool is_batch = message->to_replica_id == 0 && message->bytes.size > 0 &&
                    message->bytes.data[0] == CARRY_MESSAGE;
    if (is_batch) {
        batch_submit(loop->runtime, now, message->shard_id, message->bytes, true);
    }
    return is_batch;
}
