/* SPDX-License-Identifier: Apache-2.0 */
/* The lots that a level is to have after a snapshot. lot_target.c plans them, and lot_replace.c writes them. */
#ifndef SOUK_SHARD_INVENTORY_LOT_LOT_TARGET_H
#define SOUK_SHARD_INVENTORY_LOT_LOT_TARGET_H

#include "shard/base/arena.h"
#include "shard/inventory/lot/lot_private.h"

/* One serial number that the snapshot lists, or all other units of a lot. */
struct lot_target {
    struct table_node node; /* the serial number, or the lot's name */
    struct lot_target *next;
    struct lot_target *lot; /* of a serial number; a lot points to itself */
    int64_t expire_ms;      /* of a lot */
    bool listed;            /* by the snapshot, and not only by later changes */
    bool undated;   /* of a lot that is not in stock and comes without an expiry */
    bool has_units; /* of a lot, with its serial numbers */
    wide stored[LOT_CONDITIONS_END];
    wide wanted[LOT_CONDITIONS_END];
    wide unplaced; /* scratch: units set apart that no target has yet */
};

struct lot_targets {
    struct inventory *inventory;
    struct lot_book *book;
    const struct lot_place *place; /* may be NULL */
    uint32_t mask;                 /* the buckets that the snapshot states */
    bool in_bulk;                  /* it has units without a serial number */
    struct arena arena;
    struct table lots, serials;
    struct lot_target
        *first; /* the unnamed lot, then the stored ones in the order of leaving */
    struct lot_target **end;
    wide deficit; /* units that have left since a count, beyond those counted */
    struct inventory_outcome
        *refusal; /* gets a conflict with the store; the plan works around it */
};

void lot_targets_plan(struct lot_targets *plan, struct inventory *inventory,
                      const struct stock_target *level, const struct lots_value *value,
                      struct inventory_outcome *refusal);
void lot_targets_close(struct lot_targets *plan);

#endif
