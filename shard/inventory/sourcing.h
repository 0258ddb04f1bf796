/* SPDX-License-Identifier: Apache-2.0 */
/* The locations that could each fill a line of a new hold, for planning the fewest parcels. */
#ifndef SOUK_SHARD_INVENTORY_SOURCING_H
#define SOUK_SHARD_INVENTORY_SOURCING_H

#include "shard/inventory/inventory.h"

enum {
    SOURCING_OPTIONS_MAX = 128, /* of one line */
};

struct sourcing_option {
    struct slice location_id;
    int32_t priority;
    int64_t distance_m; /* INT64_MAX: not known */
    int64_t units;      /* with allow_split: how many it gives */
};

/* Negative if holds prefer `left`. Both are a struct sourcing_option. */
int sourcing_compare(const void *left, const void *right);

/* The best locations that have the line's units in stock, counting those of the holds that `hold`
 * replaces. The ids are borrowed until the next entry. Returns their number.
 * With allow_split, the locations that have the units together, beginning with the line's own. */
uint32_t inventory_sourcing(const struct inventory *inventory,
                            const struct inventory_hold_create *hold,
                            const struct inventory_hold_line *line,
                            struct sourcing_option out[SOURCING_OPTIONS_MAX]);

#endif
