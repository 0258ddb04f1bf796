/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One message of a stream of stock updates: cut by shard into commands as it comes, and told
 * in an Ack once its batch is decided. Lies in the arena of the message taken from the
 * stream, and goes with it.
 */
#ifndef SOUK_SERVER_SERVICE_SOURCE_MESSAGE_H
#define SOUK_SERVER_SERVICE_SOURCE_MESSAGE_H

#include <stdatomic.h>

#include "proto/rpc/rpc_stream.h"
#include "proto/souk/v1/stock.pb-c.h"
#include "server/coordinator/fan_out.h"
#include "server/coordinator/source_flow.h"
#include "server/runtime/runtime.h"
#include "server/service/convert/reply.h"
#include "shard/inventory/command.h"

struct service;
struct source_message;
struct source_names;

enum {
    /* How far ahead of this node's clock an update may say it happened: one from afar
     * would supersede all that follow. */
    SOURCE_AHEAD_MS = 10 * 60 * 1000,
};

/* Where the stream stands as its messages come, one after the other: the worker's. */
struct source_intake {
    struct service *service;
    struct inventory_source source;
    enum inventory_missing on_missing;
    bool stop;
    bool allow_gaps;
    uint64_t next;    /* the sequence expected */
    uint64_t *chains; /* per shard: the last sequence cut for it */
    _Atomic(uint64_t) logged;
};

/* What of a message goes to one shard. */
struct source_piece {
    struct source_part part;
    struct source_message *message;
    struct runtime_task back;
    struct shard_call call;
    const struct slice *commands;
    uint32_t command_count;
    uint32_t settled_count; /* of stock commands, which an earlier attempt has applied */
    struct replica_outcome *outcomes; /* one per command */
    const uint64_t *sequences;        /* likewise; of kinds that collect */
    struct replica_outcome outcome;   /* as a source's: what is told of the piece */
    struct source_names *names;  /* what is to be reserved elsewhere; NULL: nothing */
    struct source_answer answer; /* while they are settled */
    struct arena arena;          /* of the outcomes: another thread's than ours */
};

/* What the updates of a stream are. */
struct source_kind {
    uint64_t id_seed; /* sources of two kinds are two, whatever they are called */
    /* As source_message_take; `updates` is a batch of the kind's own. */
    enum status (*take)(struct source_intake *intake, struct source_message *message,
                        const void *updates, struct problem *problem);
    /* Makes piece->outcome of what each command became. NULL: the shard did. */
    void (*collect)(struct source_piece *piece);
    /* Why an update was refused. */
    void (*explain)(const struct source_message *message,
                    const struct inventory_source_failure *failure, struct problem *out);
    enum status (*send)(struct rpc_stream *stream,
                        const Souk__V1__StreamStockUpdatesResponse *response);
};

struct source_message {
    struct source_batch batch;
    struct runtime_task arrive;
    void *run;
    unsigned names_open; /* pieces whose names are being reserved */
    bool names_failed;   /* not all of them could be yet */
    const struct source_kind *kind;
    struct rpc_taken *taken;
    const void *updates; /* NULL: a barrier */
    struct source_piece *pieces;
    /* Wrong in themselves, so that no shard is asked; counted in batch.failures. */
    const struct inventory_source_failure *wrong;
    uint32_t wrong_count;
    bool skips_missing; /* of kinds that collect */
    bool stops;         /* likewise: at the first failure */
};

/* The fields that the batches of all kinds share. */
struct source_numbering {
    size_t count;
    uint64_t first;
    const uint64_t *sequences;
    size_t sequence_count;
    const uint64_t *marks;
    size_t mark_count;
    size_t id_count;
};
#define SOURCE_NUMBERING(batch)                                                          \
    ((struct source_numbering){(batch)->n_updates, (batch)->first_sequence,              \
                               (batch)->sequences, (batch)->n_sequences, (batch)->marks, \
                               (batch)->n_marks, (batch)->n_update_ids})

/* Sets the sequences, marks and duplicates of message->batch, if it follows what came before. The
 * duplicates are its first updates. SEQUENCE_GAP, INVALID. */
MUST_USE enum status source_message_number(struct source_intake *intake,
                                           struct source_message *message,
                                           struct source_numbering given,
                                           struct problem *problem);

/*
 * Takes updates into commands: their sequences follow on, those known before are left out.
 * SEQUENCE_GAP, INVALID, TOO_LARGE: the stream has to end. An update that is wrong in itself
 * goes on as one that its shard refuses, so that it has its place in the order.
 */
MUST_USE enum status source_message_take(struct source_intake *intake,
                                         struct source_message *message,
                                         const void *updates, struct problem *problem);
void source_message_explain(const struct source_message *message,
                            const struct inventory_source_failure *failure,
                            struct problem *out);
/* By shard; with `stop` runs of `run_max` at most, so that nothing behind a failure is taken. */
MUST_USE enum status source_message_group(const struct source_intake *intake,
                                          struct arena *arena, const unsigned *shards,
                                          uint32_t count, uint32_t run_max,
                                          struct fan_groups *out_groups);
/* The pieces of a message, one per group of its updates; `fill` makes each of them. TOO_LARGE
 * past the arena's limit. */
typedef enum status source_piece_fill(void *cut, const struct fan_group *group,
                                      struct source_piece *piece);
MUST_USE enum status source_message_cut(struct source_message *message,
                                        struct arena *arena,
                                        const struct fan_groups *groups,
                                        source_piece_fill *fill, void *cut);
/* Ready to be submitted, also again. */
void source_piece_ready(struct source_piece *piece);
/* What the shard said, for the flow. */
void source_piece_answer(struct source_piece *piece, struct source_answer *out);
void source_message_free(struct source_message *message);

/* Adds the message to an acknowledgement: its counts, and its failures up to a sequence.
 * `out_last`: the problem of the last failure added, when there is one. */
void source_message_ack(const struct source_message *message, uint64_t up_to,
                        struct reply *reply, Souk__V1__StockStreamAck *ack,
                        struct problem *out_last);

#endif
