/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Souk itself moves expired and blocked units to `damaged` and `quality_control`, so other systems report only
 * on_hand for them. Here those buckets follow it (feature level 4).
 */
#include "shard/inventory/lot/lot_private.h"

bool lot_value_restores(const struct inventory *inventory,
                        const struct level_change *change)
{
    return state_level_4(inventory) && change->values & 1u << STOCK_BUCKET_ON_HAND &&
           !change->discarded && !change->unnamed &&
           change->reason != STOCK_REASON_RECEIPT &&
           inventory->apply.kind != INVENTORY_STOCK_REPLAY;
}

/* What the bucket counts beyond the units on hand. */
static int64_t apart_excess(const int64_t buckets[STOCK_BUCKET_COUNT],
                            enum stock_bucket condition)
{
    int64_t present[LOT_CONDITIONS_END];
    lot_conditions(buckets, present);
    return buckets[condition] - present[condition];
}

int64_t lot_apart_taken(const struct inventory *inventory, const struct level_row *level,
                        enum stock_bucket condition)
{
    const int64_t guessed = lot_place_units(
        lot_tagged_find(inventory, LOT_GUESSED_TAG, level), condition, INT64_MAX);
    return state_level_4(inventory)
               ? guessed - lot_least(guessed, apart_excess(level->buckets, condition))
               : 0;
}

static int64_t apart_unsellable(const struct inventory *inventory,
                                const struct level_row *level,
                                enum stock_bucket condition)
{
    const struct lot_place *place = lot_level_place(inventory, level);
    int64_t units = 0;
    for (size_t i = 0; place != NULL && i < place->count; i++) {
        units += lot_due(place->lots[i], inventory->log_ms)
                     ? place->lots[i]->units[condition]
                     : 0;
    }
    return units;
}

static void apart_rise(const struct inventory *inventory, const struct level_row *level,
                       int64_t buckets[STOCK_BUCKET_COUNT], uint32_t stated)
{
    const struct lot_place *written_off =
        lot_tagged_find(inventory, LOT_WRITTEN_OFF_TAG, level);
    const wide sound = level_sound(level->buckets);
    wide rise = level_sound(buckets) - (sound > 0 ? sound : 0);
    for (enum stock_bucket c = STOCK_BUCKET_DAMAGED;
         rise > 0 && c < STOCK_BUCKET_INCOMING; c++) {
        const wide gone = (wide)lot_apart_taken(inventory, level, c) +
                          lot_place_units(written_off, c, INT64_MAX);
        const int64_t back = stated & 1u << c ? 0 : (int64_t)(gone < rise ? gone : rise);
        buckets[c] += back;
        rise -= back;
    }
}

void lot_apart_follow(const struct inventory *inventory, const struct level_row *level,
                      int64_t buckets[STOCK_BUCKET_COUNT],
                      const struct level_change *change)
{
    const wide fall =
        (wide)level->buckets[STOCK_BUCKET_ON_HAND] - buckets[STOCK_BUCKET_ON_HAND];
    const bool value = change->values & 1u << STOCK_BUCKET_ON_HAND;
    /* A sale may take units whose receipt is not reported yet, so it says nothing about expired ones. */
    const bool writes_off =
        !value && !order_id_given(change->hold_id) &&
        buckets[STOCK_BUCKET_ON_HAND] >= 0 &&
        (change->reason == STOCK_REASON_LOSS || change->reason == STOCK_REASON_DAMAGE);
    if (!state_level_4(inventory) || change->targets != NULL) {
        return;
    }
    if (fall < 0 && lot_value_restores(inventory, change)) {
        apart_rise(inventory, level, buckets, change->values);
    } else if (writes_off &&
               fall == apart_unsellable(inventory, level, STOCK_BUCKET_DAMAGED)) {
        buckets[STOCK_BUCKET_DAMAGED] -= (int64_t)fall;
    } else if (fall > 0 && (value || writes_off)) {
        for (enum stock_bucket c = STOCK_BUCKET_QUALITY_CONTROL;
             c >= STOCK_BUCKET_DAMAGED; c--) {
            if (!(change->values & 1u << c)) {
                buckets[c] -= lot_least(apart_excess(buckets, c),
                                        apart_unsellable(inventory, level, c));
            }
        }
    }
}
