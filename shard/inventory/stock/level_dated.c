/* SPDX-License-Identifier: Apache-2.0 */
/* Puts a change or a value in its place in time: in the level's history, and in an open count. */
#include "shard/inventory/inventory_private.h"

wide level_balance(const struct level_row *level, enum stock_bucket bucket)
{
    return level->buckets[bucket] != 0
               ? level->buckets[bucket]
               : -(wide)level_history_deficit(level->history, bucket);
}

static bool level_counted(const struct inventory *inventory,
                          const struct level_row *level, enum stock_bucket bucket)
{
    return bucket == STOCK_BUCKET_ON_HAND && level->location->count != NULL &&
           state_level_3(inventory);
}

int64_t level_settle(struct inventory *inventory, struct level_row *level,
                     enum stock_bucket bucket, wide balance)
{
    level_history_set_deficit(inventory, level, bucket,
                              balance < 0 ? level_clip(-balance) : 0);
    return balance > 0 ? level_clip(balance) : 0;
}

void level_ship(const struct inventory *inventory, int64_t buckets[STOCK_BUCKET_COUNT],
                int64_t units, int64_t occurred_ms)
{
    int64_t left = buckets[STOCK_BUCKET_ON_HAND] - units;
    buckets[STOCK_BUCKET_ON_HAND] =
        left > 0 || state_takes_as_fact(inventory, occurred_ms) ? left : 0;
}

bool level_date_changes(struct inventory *inventory, struct level_row *level,
                        int64_t buckets[STOCK_BUCKET_COUNT],
                        const struct level_change *change, int64_t *out_offset)
{
    bool any = false;
    *out_offset = 0;
    for (enum stock_bucket i = 1; i < STOCK_BUCKET_HELD; i++) {
        if (buckets[i] == level->buckets[i] || change->values & 1u << i ||
            !state_level_2(inventory)) {
            continue;
        }
        int64_t delta = level_clip((wide)buckets[i] - level->buckets[i]);
        if (state_level_3(inventory) &&
            level_history_covers(inventory, level, i, change->occurred_ms)) {
            buckets[i] = level->buckets[i];
            continue;
        }
        wide effect = delta;
        if (i == STOCK_BUCKET_ON_HAND && !change->replayed &&
            rule_applies(inventory, RULE_OPENING_RECEIPT)) {
            const bool receipt = delta > 0 && change->reason != STOCK_REASON_RETURN &&
                                 change->reason != STOCK_REASON_UNSHIP &&
                                 change->reason != STOCK_REASON_SALE;
            effect += level_history_forgive(inventory, level, delta, change->occurred_ms,
                                            receipt);
            *out_offset = effect < delta ? level_clip(delta - effect) : 0;
        }
        if (level_counted(inventory, level, i)) {
            (void)count_correct(inventory, level, change->occurred_ms, delta);
        }
        if (effect != delta && level_counted(inventory, level, i)) {
            /* What is forgiven has not moved, so it precedes any baseline. */
            (void)count_correct(inventory, level, 1, level_clip(effect - delta));
        }
        wide balance = level_balance(level, i) + effect;
        level_history_change(inventory, level, i, delta, change->occurred_ms);
        if (buckets[i] < 0 || balance != buckets[i] || effect != delta) {
            buckets[i] = level_settle(inventory, level, i, balance);
        }
        any = true;
    }
    return any;
}

bool level_date_value(struct inventory *inventory, struct level_row *level,
                      enum stock_bucket bucket, int64_t occurred_ms, int64_t *value)
{
    int64_t balance = *value;
    if (!level_history_value(inventory, level, bucket, occurred_ms, &balance)) {
        return false;
    }
    if (level_counted(inventory, level, bucket) &&
        !count_correct(inventory, level, occurred_ms,
                       balance - level_balance(level, bucket))) {
        count_supersede(inventory, level);
    }
    *value = level_settle(inventory, level, bucket,
                          balance > 0 || state_level_3(inventory) ? balance : 0);
    return true;
}
