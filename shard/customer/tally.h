/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Counts over all sessions of one actor: which items an earlier session of the same period
 * already counted, and how often the actor returns to an item. Pure functions of the
 * actor's events, so a rebuild and an erasure are exact. Private to this directory.
 */
#ifndef SOUK_SHARD_CUSTOMER_TALLY_H
#define SOUK_SHARD_CUSTOMER_TALLY_H

#include "shard/base/hash_table.h"
#include "shard/customer/session.h"

/* Scratch memory, reused between actors. Zeroed is empty. */
struct tally {
    struct hash_table seen; /* keys only */
    uint16_t *ages;
    size_t age_capacity;
    bool *repeats;
    size_t repeat_capacity;
};

void tally_close(struct tally *tally);

struct customer_habits tally_habits(struct tally *tally, const struct session_cut *cut,
                                    const struct session_event *events);

/* Starts a pass of tally_session over the sessions of `cut`. */
void tally_begin(struct tally *tally, const struct session_cut *cut);
/* Sets ages, repeats and place_repeats of `session`, which is number `index` of the cut.
 * They are valid until the next call. Returns a hash over them. */
uint64_t tally_session(struct tally *tally, const struct session_cut *cut, uint32_t index,
                       const struct session_event *events,
                       struct customer_session *session);

#endif
