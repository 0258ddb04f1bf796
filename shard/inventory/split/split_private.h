/* SPDX-License-Identifier: Apache-2.0 */
/* Between the files of a split (split.h). */
#ifndef SOUK_SHARD_INVENTORY_SPLIT_PRIVATE_H
#define SOUK_SHARD_INVENTORY_SPLIT_PRIVATE_H

#include "shard/inventory/inventory_private.h"
#include "shard/inventory/split.h"

enum split_side {
    SPLIT_LOWER,
    SPLIT_UPPER,
    SPLIT_SIDES,
};

struct division {
    const struct inventory_split *split;
    struct key_range halves[SPLIT_SIDES];
    struct store_batch *last;  /* the caller's */
    struct store_batch *batch; /* for the present row: `last` or `stage` */
    struct store_batch stage;
    struct store_batch converted; /* holds, parts and steps for split->activity */
    /* Has the parent's range, one hold at a time, and stand-ins for the rows that holds name. */
    struct inventory *scratch;
    struct arena arena; /* of one row */
    struct buffer key;
    struct buffer value;
};

/* Writes the row under the first hash of a half. */
void split_put(struct division *division, enum split_side side, struct key_state key,
               struct slice value);
MUST_USE enum status split_requests(struct division *division,
                                    const struct key_state *key, struct slice value);
MUST_USE enum status split_hold(struct division *division, const struct key_state *key,
                                struct slice value);

#endif
