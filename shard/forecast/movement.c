/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/forecast/movement.h"

static bool movement_stocked(const int64_t buckets[STOCK_BUCKET_COUNT])
{
    static const enum stock_bucket withheld[] = {
        STOCK_BUCKET_HELD, STOCK_BUCKET_COMMITTED, STOCK_BUCKET_DAMAGED,
        STOCK_BUCKET_QUALITY_CONTROL, STOCK_BUCKET_SAFETY_STOCK};
    int64_t left = buckets[STOCK_BUCKET_ON_HAND];
    for (size_t i = 0; i < sizeof withheld / sizeof *withheld && left > 0; i++) {
        left -= buckets[withheld[i]];
    }
    return left > 0;
}

/* An order counts when it is committed, and so not again when it ships. */
static int64_t movement_sold(const struct inventory_movement *movement)
{
    if (movement->reason == STOCK_REASON_COMMIT) {
        return movement->after[STOCK_BUCKET_COMMITTED] -
               movement->before[STOCK_BUCKET_COMMITTED];
    }
    if (movement->reason == STOCK_REASON_SALE && movement->to.location_id.size == 0) {
        return movement->before[STOCK_BUCKET_ON_HAND] -
               movement->after[STOCK_BUCKET_ON_HAND];
    }
    return 0;
}

int64_t movement_time_ms(const struct inventory_movement *movement)
{
    return movement->occurred_ms > 0 && movement->occurred_ms < movement->log_ms
               ? movement->occurred_ms
               : movement->log_ms;
}

bool movement_change(const struct inventory_movement *movement, struct slice location_id,
                     struct demand_change *out)
{
    bool source = slice_equal(location_id, movement->location_id);
    if (!source && !slice_equal(location_id, movement->to.location_id)) {
        return false;
    }
    *out = (struct demand_change){
        .time_ms = movement_time_ms(movement),
        .sold = (double)movement_sold(movement),
        .stocked_before =
            movement_stocked(source ? movement->before : movement->to.before),
        .stocked_after = movement_stocked(source ? movement->after : movement->to.after)};
    return true;
}
