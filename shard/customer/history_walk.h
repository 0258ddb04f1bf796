/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads a whole history in one pass, which costs a fraction of reading it page by page. The history
 * is first copied from its shard, at a bounded cost, so that the pass may run on another thread.
 */
#ifndef SOUK_SHARD_CUSTOMER_HISTORY_WALK_H
#define SOUK_SHARD_CUSTOMER_HISTORY_WALK_H

#include "shard/customer/customer.h"

/* The events of an actor or a person at one moment. It needs the store but not the shard. Zeroed, it is empty. */
struct history_copy {
    struct history_block *blocks; /* newest first */
    struct store_cursor *rest;    /* the older blocks of a long history */
    struct history_part *parts;   /* by pseudonym */
    size_t part_count;
    size_t cost; /* of walking `blocks`, in about one event each */
};

enum {
    HISTORY_SHORT_COST = 1024,
};

/* On the shard's thread, between entries. Events recorded before `from_ms` may be left out. An
 * unknown actor has none. The arena has no limit. Close the copy even after an error. */
MUST_USE enum status history_copy_open(const struct customer_shard *shard,
                                       struct hash128 customer, int64_t from_ms,
                                       struct arena *arena,
                                       struct history_copy *out_copy);
/* The same for the whole person (person.h). */
MUST_USE enum status history_copy_open_person(const struct customer_shard *shard,
                                              struct hash128 person, struct arena *arena,
                                              struct history_copy *out_copy);
void history_copy_close(struct history_copy *copy);

/* Whether working on it takes too long for a shard loop. */
static inline bool history_copy_is_long(const struct history_copy *copy)
{
    return copy->cost >= HISTORY_SHORT_COST;
}

/* The event is borrowed for the call, and names its actor and origin. False ends the walk. */
typedef bool history_visit(void *context, const struct customer_event *event,
                           int64_t recorded_ms);

/* Visits the events of each actor, most recently recorded first; actors may alternate. Once, on any
 * thread. */
MUST_USE enum status history_copy_walk(struct history_copy *copy, history_visit *visit,
                                       void *context);

#endif
