/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A call on its way through the shards and back. Everything lies in the call's arena; the
 * handler fills an edge, submits it and touches it no more; `finish` runs on the loop of
 * the shard that answered (last), or in a job if a read's answer is large, and replies.
 *
 *     edge_one    one shard: one command, or one question
 *     edge_many   several shards at once (edge_many.h)
 *     edge_list   a list, one shard after the other (edge_list.h)
 *
 * Refusals never reach `finish`: they are answered, with details, and logged here.
 */
#ifndef SOUK_SERVER_SERVICE_EDGE_H
#define SOUK_SERVER_SERVICE_EDGE_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "proto/rpc/rpc_call.h"
#include "proto/rpc/rpc_status.h"
#include "proto/souk/v1/common.pb-c.h"
#include "server/coordinator/session_token.h"
#include "server/coordinator/shard_map.h"
#include "server/host/shard_call.h"
#include "server/runtime/runtime.h"
#include "server/service/convert/check.h"
#include "server/service/convert/refusal.h"
#include "shard/inventory/command.h"

#define EDGE_SESSION_KEY "souk-session-bin"

struct service;

enum {
    EDGE_NOTES_MAX = 4,
    EDGE_STEPS_US_MIN = 1000000,
    EDGE_ON_LOOP_BYTES_MAX = 128 << 10, /* of answers that a loop turns into a response */
};

struct edge {
    struct service *service;
    struct rpc_call *rpc; /* NULL: one of many requests of a stream */
    struct arena *arena;
    const char *request_id;      /* "" for reads */
    uint64_t deadline_us;        /* monotonic */
    struct session_token *seen;  /* what the caller has seen; NULL when it said nothing */
    struct call_freshness fresh; /* for its reads; zero unless it accepts stale ones */
    const struct rpc_detail *notes; /* up to EDGE_NOTES_MAX more for a decided refusal */
    size_t note_count;
    struct runtime_job job; /* of edge_continue, with the next two */
    void (*next)(void *user);
    void *next_user;
};

/* Runs `next` at once or, if it is too `costly` for a shard loop, as a job. */
void edge_continue(struct edge *edge, bool costly, void (*next)(void *user), void *user);

/* Fails the RPC with the status of a call that its shard did not serve. */
void edge_fail_call(struct edge *edge, const struct shard_call *call, enum status status);

/* For a write that takes several steps: a short deadline must not leave it half done, so it goes
 * on for at least EDGE_STEPS_US_MIN, even if its caller has stopped waiting. */
void edge_allow_steps(struct edge *edge);

/* Reads the request header souk-session-bin too. When it is refused, the call has been
 * answered and the edge is gone. */
MUST_USE bool edge_begin(struct edge *edge, struct service *service,
                         struct rpc_call *rpc);
/* edge_begin for a handler's state, a zeroed struct of `size` bytes that begins with its edge. NULL
 * when the call has been answered. */
void *edge_new(struct service *service, struct rpc_call *rpc, size_t size);
/* The same for the type of `pointer`. It does not compile unless the edge comes first. */
#define EDGE_NEW(pointer, service, rpc)                                                  \
    edge_new(                                                                            \
        service, rpc,                                                                    \
        sizeof(char[offsetof(__typeof__(*(pointer)), edge) == 0 ? (int)sizeof *(pointer) \
                                                                : -1]))
/* Takes the read options; BAD_TOKEN and INVALID. `read` may be NULL: strong. */
MUST_USE enum status edge_read_options(struct edge *edge,
                                       const Souk__V1__ReadOptions *read,
                                       struct problem *problem);
/* Answers the call with a refusal, and logs it. */
void edge_fail(struct edge *edge, const struct problem *problem);
/* The same for a status alone. */
void edge_fail_status(struct edge *edge, enum status status);
/* Answers the call unless `status` is OK, and returns whether it did. */
MUST_USE bool edge_failed(struct edge *edge, enum status status);
/* The same for a refusal that may be a remembered one. */
void edge_fail_again(struct edge *edge, const struct problem *problem, bool replayed);
/* The same for what a customer shard decided. */
void edge_fail_decided(struct edge *edge, enum status status, bool replayed);
/* The request is too large for what is left of the call's memory. */
void edge_fail_memory(struct edge *edge);
/* The trailers of an answer: what the caller has seen by now, and whether it is a replay.
 */
void edge_trailers(struct edge *edge, const struct replica_stamp *stamps, unsigned count,
                   bool replayed);
/* BAD_TOKEN when the caller has seen more of a shard than the shard has (a token of a
 * state that was lost, or forged). */
MUST_USE enum status edge_check_seen(const struct edge *edge,
                                     const struct replica_stamp *stamp,
                                     struct problem *problem);

struct edge_one;
typedef void edge_finish(struct edge_one *one);

struct edge_one {
    struct edge edge;
    struct shard_call call;
    edge_finish *finish;
    edge_finish *refused; /* of a decided refusal, in place of answering it; or NULL */
    const void *request;  /* the message, typed by its service */
    const struct inventory_command *asked; /* whose outcome is awaited; NULL: another */
    struct slice named; /* the hold's or customer's id as the caller wrote it */
    struct slice command;
    struct replica_outcome *outcome;
    struct replica_query query;
    struct replica_answer answer;
    void *user;          /* of whoever goes on in several steps */
    size_t bytes_before; /* of the call's arena, before the shard was asked */
};

/* NULL when the call has been answered already. */
struct edge_one *edge_one_new(struct service *service, struct rpc_call *rpc,
                              const void *request);
/* Fills the identity from a request's id and time. */
MUST_USE enum status edge_identity(struct edge *edge, const char *request_id,
                                   const Google__Protobuf__Timestamp *request_time,
                                   struct inventory_identity *out,
                                   struct problem *problem);
/* Checks a SKU command and completes its identity. OK: `out_shard` owns it. */
MUST_USE enum status edge_address_sku(const struct edge *edge,
                                      struct inventory_command *command,
                                      unsigned *out_shard, struct problem *problem);
/* The same, and encodes it. */
MUST_USE enum status edge_encode_sku(struct edge *edge, struct inventory_command *command,
                                     struct slice *out_bytes, unsigned *out_shard,
                                     struct problem *problem);
/* edge_encode_sku and edge_submit_command. */
void edge_propose_sku(struct edge_one *one, struct inventory_command *command,
                      edge_finish *finish);
/* Proposes one->command to the shard. */
void edge_submit_command(struct edge_one *one, uint64_t shard_id, edge_finish *finish);
/* What one->call and one->outcome say is told: `finish`, or a refusal. */
void edge_command_ended(struct edge_one *one);
/* Answers with the decided refusal in one->outcome. */
void edge_refuse(struct edge_one *one);
/* Asks one->query of the owner of a key. */
void edge_ask(struct edge_one *one, enum shard_map_table table, uint64_t hash,
              edge_finish *finish);

#endif
