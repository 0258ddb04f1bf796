/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Takes one cut of all shards (shard/replica/replica_cut.h), in rounds to their leaders. Pure.
 *
 *     PROBE --> PAUSE --> RESUME, until every shard has reported its position
 *                 '---------'--> ABORT, after a failure
 */
#ifndef SOUK_SERVER_COORDINATOR_CUT_FLOW_H
#define SOUK_SERVER_COORDINATOR_CUT_FLOW_H

#include "shard/backup/archive_cut.h"
#include "shard/placement/layout.h"
#include "shard/replica/replica_cut.h"

struct cut_flow {
    struct archive_cut
        cut; /* the caller sets its store, timeline and settings, and closes it */
    uint64_t id;
    /* Of the next round. */
    enum cut_step step;
    uint64_t delay_us;
    uint64_t deadline_us;
    /* The result. */
    enum status failed;
    uint64_t failed_shard_id;
    uint64_t pause_us; /* an upper bound */

    uint64_t paused_us;
};

/* `id` is random and not 0. */
void cut_flow_begin(struct cut_flow *flow, const struct layout *layout, uint64_t id,
                    struct moment now);
/* Whether the round has a request for cut.shards[place]. */
bool cut_flow_asks(const struct cut_flow *flow, size_t place);
void cut_flow_take(struct cut_flow *flow, size_t place, enum status status,
                   struct slice response);
/* Once the round has ended. False: so has the cut, and `failed` says how. */
bool cut_flow_advance(struct cut_flow *flow, struct moment now);

#endif
