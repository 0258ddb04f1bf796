/* SPDX-License-Identifier: Apache-2.0 */
/* Reads an actor's persona for a call or a stream, and lists the actors that make up a customer. */
#ifndef SOUK_SERVER_SERVICE_PERSONA_PERSONA_READ_H
#define SOUK_SERVER_SERVICE_PERSONA_PERSONA_READ_H

#include "proto/souk/v1/persona.pb-c.h"
#include "server/service/call/shard_request.h"
#include "server/service/convert/reply.h"
#include "shard/price/buyer.h"
#include "shard/query/customer_types.h"

/* A sub-profile, a linked visitor, a merged account, or a sub-profile of that. */
struct persona_member {
    struct hash128 actor;
    struct hash128 owner;
    struct slice id; /* of the visitor or the merged account */
    struct slice profile_id;
    bool visitor;
    int64_t account_ms; /* as in struct persona_link */
    uint64_t event_count;
};

struct persona_read {
    /* In. */
    const struct edge *edge; /* nobody else may use its arena until `done` */
    struct persona_query query;
    void (*done)(struct persona_read *read);
    /* Out. OUTCOME_UNKNOWN if the wait ran out. */
    enum status status;
    struct replica_stamp stamp;
    struct persona_view view;
    struct persona_member
        *members; /* with query.all_links; the linked ones last, newest first */
    uint32_t member_count;
    uint64_t member_events;

    struct shard_request request;
    struct persona_view *visitor_view; /* NULL until the actor was read */
    struct arena *visitor_arena;
    uint32_t member_next;
};

/* `done` runs once, perhaps before this returns. At feature level 1 every persona is empty. */
void persona_read_start(struct persona_read *read);

/* Adds the buyer keys of the merged accounts among the members. */
void persona_merged_keys(const struct persona_read *read, struct buyer_keys *keys);

/* NULL if the reply has failed. */
Souk__V1__Persona *persona_reply_message(struct reply *reply,
                                         const struct persona_read *read);

#endif
