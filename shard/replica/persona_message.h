/* SPDX-License-Identifier: Apache-2.0 */
/* Personas between nodes: their log commands, and REPLICA_METHOD_PERSONA. */
#ifndef SOUK_SHARD_REPLICA_PERSONA_MESSAGE_H
#define SOUK_SHARD_REPLICA_PERSONA_MESSAGE_H

#include "shard/replica/work.h"

struct replica_parcel;

/* What a read waits for, until shortly before its deadline. The numbers travel. */
enum persona_wait {
    PERSONA_WAIT_NONE = 0,
    PERSONA_WAIT_ALL = 1,     /* every change of the actor's links is confirmed */
    PERSONA_WAIT_VISITOR = 2, /* that of one link, and its first copy */
    PERSONA_WAIT_COPIES = 3,  /* level 3: persona_copies_awaited, for the whole shard */
};

struct persona_query {
    struct hash128 actor;
    enum persona_wait wait;
    struct hash128 visitor;
    bool counts;       /* of stored events; may read the store */
    bool evicted_only; /* level 3: the counts leave out the events in memory */
    bool all_links;    /* also those that the actor's row does not hold */
    uint64_t index;    /* PERSONA_WAIT_COPIES */
};

/* An older link, or one of a sub-profile. */
struct persona_other_link {
    struct hash128 visitor;
    struct slice id;
    int64_t link_ms;
    bool account;
    struct hash128 holder; /* the actor or the sub-profile */
    int64_t account_ms;
};

/* Index 0 is the actor, and 1 + i its sub-profile i. */
struct persona_view {
    struct persona persona; /* the actor's */
    struct slice rows[1 + PERSONA_PROFILES_MAX];
    uint64_t event_counts[1 + PERSONA_PROFILES_MAX];
    struct persona_other_link *other_links; /* oldest first */
    uint32_t other_link_count;
    uint8_t withdrawn;
    bool unsettled; /* the wait ran out */
};

/* Each fails with TOO_LARGE when the arena is full, or CHECKSUM for malformed bytes. */
MUST_USE enum status persona_request_pack(const struct persona_query *query,
                                          struct arena *arena,
                                          struct replica_query *out_query);
MUST_USE enum status persona_serve(const struct customer_shard *shard,
                                   struct slice request, struct arena *arena,
                                   struct slice *out_response);
MUST_USE enum status persona_response_unpack(struct slice response, struct arena *arena,
                                             struct persona_view *out_view);

/* As in struct machine_ops. */
bool persona_query_waits(const struct customer_shard *shard,
                         const struct replica_query *query);
bool persona_take_parcel(struct customer_shard *shard, uint64_t now_us,
                         struct arena *scratch, struct replica_parcel *out_parcel);

#endif
