/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a recommendation needs of a persona. Each shard attaches it to the actor's context, and
 * the node that responds merges the events of linked actors as if one actor had sent them. That is
 * needed at level 2, and afterwards until a link has its copy (persona.h).
 */
#ifndef SOUK_SHARD_CUSTOMER_PERSONA_CONTEXT_H
#define SOUK_SHARD_CUSTOMER_PERSONA_CONTEXT_H

#include "shard/customer/customer.h"

/* Sets context->persona if the actor has preferences, inherited variants, such links or, from level 3 on,
 * an owner, or if `merged`: its events are to be merged with a customer's. TOO_LARGE. */
MUST_USE enum status persona_context_attach(const struct customer_shard *shard,
                                            const struct customer_context_query *query,
                                            bool merged, struct arena *arena,
                                            struct customer_context *context);

/* The persona in a context. CHECKSUM, VERSION. */
MUST_USE enum status persona_context_read(const struct customer_context *context,
                                          struct persona *out_persona);

struct persona_merge {
    const struct customer_context *const *contexts; /* the customer's first */
    uint32_t context_count;
    uint32_t clicks_max;
    bool older; /* as customer_actions_add_older */
};
/* CHECKSUM, TOO_LARGE. */
MUST_USE enum status persona_context_merge(const struct persona_merge *merge,
                                           struct arena *arena,
                                           struct customer_context *out_context,
                                           struct customer_actions *out_actions);

#endif
