/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Parallel commit of a hold across shards (feature level 3). Private to this directory.
 *
 * A staged hold is TENTATIVE and has no deadline in the log: only a "no" vote aborts it. A vote is
 * durable before it is sent, a "yes" keeps its units until the home decides, and a "no" leaves a
 * tombstone. So once every share has voted "yes", the hold can only become HELD, and the caller is
 * told so before the votes are in the home's log.
 *
 * Only the replica that proposed the hold may acknowledge it that early, and so only it can time the
 * hold out, by voting "no" for the silent shares. To every other replica, and to that one after a
 * restart, a split or a restore, the hold is in doubt. It repeats PREPARE, which makes each share
 * repeat its vote or cast it now. Reads of the hold wait for that, and changes are STOCK_CONTENDED.
 *
 * Either outcome frees the units at the TTL, so the hold then turns EXPIRED and stays staged. The shares
 * that have voted release their units. The others are still asked, and their votes decide whether the
 * hold ever existed; one that has not voted by then votes "no".
 */
#ifndef SOUK_SHARD_INVENTORY_STAGING_H
#define SOUK_SHARD_INVENTORY_STAGING_H

#include "shard/base/buffer.h"
#include "shard/inventory/state_private.h"

enum staging_phase {
    STAGING_OPEN,
    STAGING_ACKNOWLEDGED,
    STAGING_TIMED_OUT,
};

/* What the proposer knows. Not part of the state. */
struct hold_staging {
    enum staging_phase phase;
    uint32_t yes_count;
    int64_t deadline_ms;
    uint64_t index;          /* of the entry that created it */
    struct buffer locations; /* from the votes: (line varint, location bytes)... */
};

/* HELD, or staged with its units reserved. */
static inline bool hold_may_be_held(const struct hold_row *hold)
{
    return hold->state == HOLD_STATE_HELD ||
           (hold->state == HOLD_STATE_TENTATIVE && hold_staged(hold));
}

/* Stages a hold whose home has just been made, unless the home has more to decide than the votes do. */
void staging_begin(struct inventory *inventory, struct hold_row *hold,
                   const struct inventory_hold_create *command);
void staging_end(struct hold_home *home);
/* A vote has reached the leader, and is not applied yet. True: the hold is acknowledged now. */
bool staging_receive(struct hold_row *hold, struct hold_share *share,
                     const struct inventory_hold_message *vote);

/* The rest depends on the replica, so apply must not use it. */

/* INT64_MAX if this replica cannot time the hold out, or has done so. */
int64_t staging_deadline_ms(const struct hold_home *home);
/* True: the hold is timed out from now on, and `out` is the share's "no". */
bool staging_time_out(const struct hold_row *hold, const struct hold_share *share,
                      int64_t now_ms, struct inventory_hold_message *out);
bool staging_acknowledged(const struct hold_row *hold);
bool staging_in_doubt(const struct hold_row *hold);
/* Whether the query would show a hold that is in doubt, if it is held. The start of a watch stands for
 * a position in the log, so it also waits for acknowledged holds that were created up to `since_index`. */
bool staging_blocks(const struct inventory *inventory,
                    const struct inventory_query *query, uint64_t since_index);
/* view_hold, which shows an acknowledged hold as it will be. */
void staging_view(const struct hold_row *hold, struct arena *arena,
                  struct inventory_hold *out);

#endif
