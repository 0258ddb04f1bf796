/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which of a level's units will expire while lines wait for deliveries. A line is taken to ship as soon
 * as it is complete, with the units that expire first. Calls come in the order of their times.
 */
#ifndef SOUK_SHARD_INVENTORY_DELIVERY_OUTLOOK_H
#define SOUK_SHARD_INVENTORY_DELIVERY_OUTLOOK_H

#include "shard/inventory/inventory_private.h"

/* A level's expiring units and its queue, as time passes. Empty if nothing expires. */
struct outlook {
    struct batch *batches; /* by expiry */
    size_t batch_count;
    size_t batch_capacity;
    struct turn *turns; /* oldest first */
    size_t turn_count;
    size_t turn_capacity;
    size_t turn_next;
    wide served; /* waiting units of the turns before that */
};

static inline struct inventory_hold_id outlook_hold_of(const struct backorder *line)
{
    return line->part != NULL ? line->part->id : line->hold->id;
}

/* Leaves out the deliveries that are overdue at `now_ms`. The hold of `part`, which may be NULL, does not
 * ship. */
struct outlook outlook_open(const struct level_row *level, struct delivery_span span,
                            int64_t now_ms, const struct delivery_part *part);
void outlook_close(struct outlook *outlook);
/* Returns the units that have expired since the last call, of those that have arrived by `arrived_ms`. */
wide outlook_expire(struct outlook *outlook, int64_t arrived_ms, int64_t at_ms);
/* Ships the lines that are complete when the queue has got so many units. */
void outlook_serve(struct outlook *outlook, wide units, int64_t at_ms);

#endif
