/* SPDX-License-Identifier: Apache-2.0 */
/* Reads of a customer shard that touch neither the store nor an arena. Between entries. */
#ifndef SOUK_SHARD_CUSTOMER_PEEK_H
#define SOUK_SHARD_CUSTOMER_PEEK_H

#include "shard/customer/customer.h"

/* While `base` is unchanged and the actor is not erased, their history only grows: the new
 * events are the ordinals from the earlier `end` to the present one. */
struct customer_history_mark {
    uint64_t base;
    uint64_t end; /* 0: the actor has no events in memory */
};

struct customer_peek {
    struct customer_history_mark mark;
    /* Changes with the person's copies and sub-profiles, except for their impressions; 0 without any. */
    uint64_t members;
    uint64_t
        version; /* for commands that depend on the history: from level 3 on, the person's */
    uint64_t variant_key; /* inherited; 0: none */
    bool linked;          /* to a customer: a visitor, or a merged account */
    bool has_events;      /* false: the person certainly has none */
    bool personalization_withdrawn;
};
struct customer_peek customer_peek(const struct customer_shard *shard,
                                   struct hash128 customer);

#endif
