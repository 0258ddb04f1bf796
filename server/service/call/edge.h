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
#include "server/service/convert/reply.h"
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

/* Reads the request header souk-session-bin. */
MUST_USE enum status edge_take_session(struct edge *edge, struct problem *problem);
/* Takes the read options; BAD_TOKEN and INVALID. `read` may be NULL: strong. */
MUST_USE enum status edge_read_options(struct edge *edge,
                                       const Souk__V1__ReadOptions *read,
                                       struct problem *problem);
/* Answers the call with a refusal, and logs it. */
void edge_fail(struct edge *edge, const struct problem *problem);
/* The same with the arguments of problem_set. */
#define EDGE_FAIL(edge, ...)                                                             \
    do {                                                                                 \
        struct problem edge_problem_;                                                    \
        (void)problem_set(&edge_problem_, __VA_ARGS__);                                  \
        edge_fail(edge, &edge_problem_);                                                 \
    } while (0)
/* The same with the arguments of refusal_missing. */
void edge_fail_not_found(struct edge *edge, const char *field, const char *thing,
                         struct slice id, const char *create);
/* The same for a status alone. */
void edge_fail_status(struct edge *edge, enum status status);
/* Answers the call unless `status` is OK, and returns whether it did. */
MUST_USE bool edge_failed(struct edge *edge, enum status status);
/* The same for a refusal that may be a remembered one. */
void edge_fail_again(struct edge *edge, const struct problem *problem, bool replayed);
/* The request is too large for what is left of the call's memory. */
void edge_fail_memory(struct edge *edge);
/* The same error, for an intake to return. */
static inline enum status edge_no_memory(struct problem *problem)
{
    (void)problem_set(problem, STATUS_TOO_LARGE, "",
                      "the request needs too much memory; split it into smaller ones");
    return STATUS_TOO_LARGE;
}
static inline enum status edge_allocated(const void *block, struct problem *problem)
{
    return block != NULL ? STATUS_OK : edge_no_memory(problem);
}

/* Sends the response, or fails the call if `reply` ran out of memory. `reply` may be NULL. */
void edge_reply(struct edge *edge, const struct reply *reply,
                const ProtobufCMessage *response);
/* The same with edge_trailers. */
void edge_reply_stamped(struct edge *edge, const struct reply *reply,
                        const ProtobufCMessage *response,
                        const struct replica_stamp *stamps, unsigned count,
                        bool replayed);
/* For code that serves several RPCs: an empty response of the call's type, or NULL. */
ProtobufCMessage *edge_response(const struct edge *edge, struct reply *reply);
/* Sets a string, a message or a repeated field of them, if the response has that field. */
void edge_response_set(ProtobufCMessage *response, const char *name, void *value,
                       size_t count);
/* The trailers of an answer: what the caller has seen by now, and whether it is a replay.
 */
void edge_trailers(struct edge *edge, const struct replica_stamp *stamps, unsigned count,
                   bool replayed);
/* BAD_TOKEN when the caller has seen more of a shard than the shard has (a token of a
 * state that was lost, or forged). */
MUST_USE enum status edge_check_seen(const struct edge *edge,
                                     const struct replica_stamp *stamp,
                                     struct problem *problem);

/* A query of the kind INVENTORY_QUERY_<KIND>, with these members of struct inventory_query. */
#define INVENTORY_READ(KIND, ...)                                                        \
    ((struct replica_query){.kind = REPLICA_QUERY_INVENTORY,                             \
                            .inventory = {.kind = INVENTORY_QUERY_##KIND, __VA_ARGS__}})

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

/* Fills the identity from a request's id and time. */
MUST_USE enum status edge_identity(struct edge *edge, const char *request_id,
                                   const Google__Protobuf__Timestamp *request_time,
                                   struct inventory_identity *out,
                                   struct problem *problem);
#define EDGE_IDENTITY(edge, request, out, problem)                                       \
    edge_identity(edge, (request)->request_id, (request)->request_time, out, problem)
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
/* The same for the SKU shard that owns an id. */
void edge_ask_owner(struct edge_one *one, struct slice id, edge_finish *finish);
/* Sends the response with the trailers of the shard's stamp and outcome. */
void edge_one_reply(struct edge_one *one, const struct reply *reply,
                    const ProtobufCMessage *response);

#endif
