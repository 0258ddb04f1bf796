/* SPDX-License-Identifier: Apache-2.0 */
/* What an export needs of personas (level 3): their facts, and the clear ids that they hold. */
#ifndef SOUK_SHARD_CUSTOMER_PERSONA_RECORDS_H
#define SOUK_SHARD_CUSTOMER_PERSONA_RECORDS_H

#include "shard/customer/customer.h"

/* In the `before` of customer_events: its customer_ids are packed actor_names, and a complete copy is
 * listed in place of its visitor. */
#define CUSTOMER_PLACE_IDENTIFIES (UINT64_C(1) << 62)

enum {
    ACTOR_ANONYMOUS_BYTES = sizeof "anon:" + 32,
};

/* All empty if no id is stored. Slices are borrowed until the next entry. */
struct actor_name {
    struct slice customer_id;
    struct slice profile_id;
    struct slice visitor_id;
    /* In place of customer_id: as an order has it (sale_buyer). It may turn out to be a visitor's. */
    struct slice sealed_id;
};

/* False if another actor lists its events. */
bool actor_is_listed(const struct customer_shard *shard, struct hash128 actor);
MUST_USE enum status actor_name_of(const struct customer_shard *shard,
                                   struct hash128 actor, struct arena *arena,
                                   struct actor_name *out);
/* A customer id alone is packed as itself. TOO_LARGE. */
MUST_USE enum status actor_name_pack(const struct actor_name *name, struct arena *arena,
                                     struct slice *out);
struct actor_name actor_name_unpack(struct slice packed);
/* The visitor id under which an actor without a name is exported. */
struct slice actor_anonymous_id(struct hash128 actor, char out[ACTOR_ANONYMOUS_BYTES]);

/* souk.v1.PersonaRecord. */
struct persona_record {
    struct actor_name name;
    struct slice merged_id;
    const struct persona_preference *preference;
    uint8_t purposes; /* that the visitor has stated: enum persona_withdrawn */
    uint8_t withdrawn;
};
/* The record is borrowed for the call. */
typedef void persona_record_visit(void *context, const struct persona_record *record);

/* A customer's sub-profiles, preferences and links, older links first. */
void persona_records_of(const struct customer_shard *shard, struct hash128 customer,
                        struct slice customer_id, persona_record_visit *visit,
                        void *context);
/* What is listed with no profile: the records of a customer who has none, or the consent that this
 * actor's events need and that no profile or link gives them. */
MUST_USE enum status persona_other_records(const struct customer_shard *shard,
                                           struct hash128 actor, struct arena *arena,
                                           persona_record_visit *visit, void *context);
/* read_all.c: moves on to the next actor with a persona, from {0, 0}. False after the last. */
bool customer_next_persona(const struct customer_shard *shard, struct hash128 *actor);

#endif
