/* SPDX-License-Identifier: Apache-2.0 */
/* The personas of a shard, and the hooks that the rest of shard/customer calls. */
#ifndef SOUK_SHARD_CUSTOMER_PERSONA_PRIVATE_H
#define SOUK_SHARD_CUSTOMER_PERSONA_PRIVATE_H

#include "shard/base/list.h"
#include "shard/base/map.h"
#include "shard/customer/customer.h"

struct customer_row;

struct persona_node {
    struct map_node node;
    struct hash128 actor;
    uint8_t *bytes; /* as stored; NULL: the row is yet to be deleted */
    size_t size;
    bool owned;
    bool has_links;
    bool has_preferences;
    uint8_t withdrawn;
    uint64_t version;
    struct list dirty;
    struct list unsettled;
    uint64_t due_us;    /* of the leader: when its messages are sent again */
    uint32_t next_link; /* and how far that has come */
};

struct personas {
    struct map nodes;
    struct list dirty;
    struct list unsettled; /* by due_us */
    uint64_t bytes;
    bool leads;
    struct persona_command *replies; /* sent once; the other shard asks again */
    size_t reply_count;
    size_t reply_capacity;
};

/* persona_store.c */
void personas_init(struct personas *personas);
void personas_close(struct personas *personas);
MUST_USE enum status personas_load(struct customer_shard *shard, struct hash128 actor,
                                   struct slice value);
void personas_collect(struct personas *personas, struct store_batch *batch);
uint64_t personas_digest(const struct personas *personas);
/* NULL if the actor has no persona. */
const struct persona_node *persona_find(const struct customer_shard *shard,
                                        struct hash128 actor);
/* The slices are valid until the actor's next persona_put. */
void persona_get(const struct customer_shard *shard, struct hash128 actor,
                 struct persona *out_persona);
void persona_put(struct customer_shard *shard, struct hash128 actor,
                 const struct persona *persona);
/* Gives a new row the consent of its customer, if it has one. */
void persona_inherit(const struct customer_shard *shard, struct customer_row *row);
void persona_reply(struct personas *personas, const struct persona_command *reply);

/* persona_apply.c */
/* Decides a request or a message; `out->erased.log_index` is set if personal data left. */
void persona_apply(struct customer_shard *shard, const struct persona_command *command,
                   struct customer_outcome *out);
/* OK, INVALID or QUANTITY_LIMIT for an event whose `customer` is a sub-profile's pseudonym. */
MUST_USE enum status persona_event_check(const struct customer_shard *shard,
                                         const struct customer_event *event);
/* Creates the sub-profile unless it exists. There must be room. */
void persona_profile_add(struct customer_shard *shard, struct hash128 customer,
                         struct slice profile_id);
/* Passes the customer's consent on, after a profile write. */
void persona_consent_pass(struct customer_shard *shard, struct hash128 customer);
/* Erases an actor with its sub-profiles and preferences, and begins to erase its links. */
void persona_erase(struct customer_shard *shard, struct hash128 actor,
                   struct hash128 request_id, struct customer_erasure *out_erased);

#endif
