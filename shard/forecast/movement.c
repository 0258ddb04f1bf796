/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/forecast/movement.h"

#include <math.h>

static double movement_available(const int64_t buckets[STOCK_BUCKET_COUNT])
{
    static const enum stock_bucket withheld[] = {
        STOCK_BUCKET_HELD, STOCK_BUCKET_COMMITTED, STOCK_BUCKET_DAMAGED,
        STOCK_BUCKET_QUALITY_CONTROL, STOCK_BUCKET_SAFETY_STOCK};
    double left = (double)buckets[STOCK_BUCKET_ON_HAND];
    for (size_t i = 0; i < sizeof withheld / sizeof *withheld; i++) {
        left -= (double)buckets[withheld[i]];
    }
    return left;
}

static double movement_gain(const struct inventory_movement *movement,
                            enum stock_bucket bucket)
{
    return (double)(movement->after[bucket] - movement->before[bucket]);
}

/* A decrease is explained as far as damaged or inspected units went with it, and if the units
 * became incoming. */
static double movement_unexplained(const struct inventory_movement *movement)
{
    double gain = movement_gain(movement, STOCK_BUCKET_ON_HAND);
    double set_apart = movement_gain(movement, STOCK_BUCKET_DAMAGED) +
                       movement_gain(movement, STOCK_BUCKET_QUALITY_CONTROL);
    if (gain >= 0) {
        return gain;
    }
    if (fabs(gain + movement_gain(movement, STOCK_BUCKET_INCOMING)) < 1) {
        return 0;
    }
    return fmin(gain - fmin(set_apart, 0), 0);
}

/* Of a movement at one location. */
static void movement_classify(const struct inventory_movement *movement,
                              struct demand_change *out)
{
    double gain = movement_gain(movement, STOCK_BUCKET_ON_HAND);
    if (movement->reason == STOCK_REASON_SALE) {
        out->sold = -gain;
    } else if (movement->reason == STOCK_REASON_RECEIPT) {
        out->received = fmax(gain, 0);
    } else if (movement->reason == STOCK_REASON_FULFIL) {
        out->shipped = -gain;
        out->deducted = fmax(gain - movement_gain(movement, STOCK_BUCKET_COMMITTED), 0);
    } else if (movement->reason == STOCK_REASON_UNSHIP) {
        out->undeducted = movement_gain(movement, STOCK_BUCKET_COMMITTED) - gain;
    } else if (movement->reason == STOCK_REASON_CORRECTION ||
               movement->reason == STOCK_REASON_IMPORT) {
        out->unexplained = movement_unexplained(movement);
    }
}

int64_t movement_ordered(const struct inventory_movement *movement)
{
    return movement->reason == STOCK_REASON_COMMIT ||
                   movement->reason == STOCK_REASON_CANCEL
               ? movement->after[STOCK_BUCKET_COMMITTED] -
                     movement->before[STOCK_BUCKET_COMMITTED]
               : 0;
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
    *out = (struct demand_change){.time_ms = movement_time_ms(movement),
                                  .available_before = movement_available(
                                      source ? movement->before : movement->to.before),
                                  .available_after = movement_available(
                                      source ? movement->after : movement->to.after)};
    out->backdated = out->time_ms / DEMAND_DAY_MS < movement->log_ms / DEMAND_DAY_MS;
    out->limit_before =
        (double)(source ? movement->before
                        : movement->to.before)[STOCK_BUCKET_BACKORDER_LIMIT];
    out->limit_after =
        (double)(source ? movement->after
                        : movement->to.after)[STOCK_BUCKET_BACKORDER_LIMIT];
    if (movement->to.location_id.size == 0) {
        movement_classify(movement, out);
    }
    return true;
}
