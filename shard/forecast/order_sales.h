/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Turns the commits and cancellations of one SKU's orders into sales. A cancellation takes units from
 * the order's latest earlier commit at its location. If the same log entry also commits units, as a
 * move or an edit does, those keep the day of that commit and count at their new location.
 */
#ifndef SOUK_SHARD_FORECAST_ORDER_SALES_H
#define SOUK_SHARD_FORECAST_ORDER_SALES_H

#include "shard/base/arena.h"
#include "shard/forecast/demand.h"
#include "shard/inventory/types.h"

/* Empty when zeroed, but for `arena`, which has no limit. */
struct order_sales {
    struct arena *arena;
    struct order_units *
        *claims; /* cancelled units that await their commit; a hash table */
    struct order_units *unused;
    /* The movements of one hold in one log entry. */
    struct inventory_hold_id hold_id;
    struct ledger_position entry;
    int64_t time_ms;
    struct order_units *committed;
    struct order_units *cancelled;
};

/* Movements must be added newest first. `level` stands for the movement's location, and gets its
 * sales unless it has no days. */
void order_sales_add(struct order_sales *sales, const struct inventory_movement *movement,
                     struct demand *level);
/* After the last movement. */
void order_sales_flush(struct order_sales *sales);

#endif
