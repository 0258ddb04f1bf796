/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One person's history on their customer's shard: the customer's own events, the copies of their linked
 * visitors and merged accounts (persona.h), and their sub-profiles.
 *
 * Reads of memory (customer_read_context, customer_actions, customer_impressions) and the evidence see
 * the customer and the copies as one actor. Sub-profiles stay apart there, because they have their own
 * taste. history_copy_open_person walks all three.
 */
#ifndef SOUK_SHARD_CUSTOMER_PERSON_H
#define SOUK_SHARD_CUSTOMER_PERSON_H

#include "shard/customer/customer.h"

/* What an actor with events is to a scan of the shard. All parts of a person have one routing hash. */
struct person_part {
    struct hash128 actor;
    struct hash128 person; /* the customer, or else the actor */
    enum customer_event_origin origin;
    /* False for a visitor whose copy counts in its place, and for a copy that is not complete. */
    bool counts;
    uint8_t withdrawn;    /* enum persona_withdrawn, of the part and of the person */
    uint64_t variant_key; /* which assigned experiments to requests under this actor */
};
struct person_part person_part_of(const struct customer_shard *shard,
                                  struct hash128 actor);

/* The person's complete copies and sub-profiles, in no order. Of one with CUSTOMER_ORIGIN_ORDERS, only the
 * events that name a hold count. */
typedef void person_visit(void *context, struct hash128 actor,
                          enum customer_event_origin origin);
void person_members(const struct customer_shard *shard, struct hash128 person,
                    person_visit *visit, void *context);

#endif
