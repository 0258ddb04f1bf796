/* SPDX-License-Identifier: Apache-2.0 */
/* The buyer of a journaled order is encrypted, because it may have the id of a sub-profile. */
#ifndef SOUK_SERVER_SERVICE_JOURNAL_JOURNAL_BUYER_H
#define SOUK_SERVER_SERVICE_JOURNAL_JOURNAL_BUYER_H

#include "server/service/call/service_private.h"
#include "shard/base/journal_page.h"

/* Returns an encrypted copy of a clear buyer, or the reverse. */
static inline struct slice journal_buyer_seal(const struct service *service,
                                              const struct journal_change *change,
                                              struct slice buyer, struct arena *arena)
{
    const struct slice copy = arena_slice(arena, buyer);
    service_seal(service, change->id.low ^ hash_mix(change->index),
                 (uint8_t *)(uintptr_t)copy.data, copy.size);
    return copy;
}

#endif
