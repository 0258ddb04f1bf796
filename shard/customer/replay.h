/* SPDX-License-Identifier: Apache-2.0 */
/* A copy of the evidence's events for training the ranker, and their replay outside a shard. */
#ifndef SOUK_SHARD_CUSTOMER_REPLAY_H
#define SOUK_SHARD_CUSTOMER_REPLAY_H

#include "shard/base/buffer.h"
#include "shard/customer/customer.h"
#include "shard/customer/tally.h"

struct replay_actor {
    struct hash128 id;
    const struct session_event *events; /* sorted */
    uint32_t event_count;
};

struct replay_summary {
    uint64_t recorded; /* grows with every event */
    uint64_t events;   /* in memory, as are the actors */
    uint64_t actors;
    /* Of the last entry since the load that may have erased an actor or withdrawn their evidence. */
    uint64_t withdrawal_index;
    struct session_rules rules;
};

struct replay_summary customer_replay_summary(const struct customer_shard *shard);

/* Appends about a millisecond's worth of the actors who are evidence and whose routing hash is at
 * most `hash_max`. `after` starts as zero and is advanced. Returns false after the last page. */
bool customer_replay_page(const struct customer_shard *shard, uint64_t hash_max,
                          struct hash128 *after, struct buffer *out);
/* Reads the next actor of a page and shortens the page. CHECKSUM, TOO_LARGE. */
MUST_USE enum status replay_actor_read(struct slice *page, struct arena *arena,
                                       struct replay_actor *out_actor);

/* Zeroed, with a sink and rules, is ready. */
struct replay {
    struct customer_sink sink;
    struct session_rules rules;
    struct session_cut before, after;
    struct tally tally;
    uint64_t items[CUSTOMER_EVIDENCE_EVENTS_MAX];
    struct customer_action actions[CUSTOMER_EVIDENCE_EVENTS_MAX];
};

/* The sink knows the actor's first `told` events. Tells it what a shard would after the first
 * `count`. */
void replay_advance(struct replay *replay, const struct replay_actor *actor,
                    uint32_t told, uint32_t count);
void replay_close(struct replay *replay);

#endif
