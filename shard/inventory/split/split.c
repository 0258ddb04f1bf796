/* SPDX-License-Identifier: Apache-2.0 */
/* One pass over the parent's rows. */
#include "shard/base/mutant.h"
#include "shard/inventory/split/split_private.h"
#include "shard/inventory/state/rows.h"
#include "shard/inventory/state/walk.h"

void split_put(struct division *division, enum split_side side, struct key_state key,
               struct slice value)
{
    key.hash = division->halves[side].start;
    buffer_clear(&division->key);
    key_append_state(&division->key, &key);
    store_batch_put(division->batch, buffer_slice(&division->key), value);
}

/* The lower half keeps the counters, so their sums over the shards stay. */
static enum status split_shard_row(struct division *division)
{
    const struct key_state key = {
        .table = KEY_TABLE_SKU, .kind = ROW_SHARD, .hash = division->split->range.start};
    struct stored_shard shard;
    key_append_state(&division->key, &key);
    enum status status = store_get(division->split->store, NULL,
                                   buffer_slice(&division->key), &division->value);
    if (status != STATUS_OK) {
        return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    }
    TRY(rows_shard_decode(buffer_slice(&division->value), &shard));
    division->scratch->log_ms = shard.log_ms;
    shard.holds_expired = 0;
    shard.movement_count = 0;
    shard.floor_ms = MUTANT(split_floor_reset) ? 0 : shard.floor_ms;
    buffer_clear(&division->value);
    rows_shard_encode(&division->value, &shard);
    split_put(division, SPLIT_UPPER, key, buffer_slice(&division->value));
    return STATUS_OK;
}

static enum status split_row(struct division *division, struct key_state key,
                             struct slice value)
{
    switch ((enum row_kind)key.kind) {
    case ROW_HOLD:
        return split_hold(division, &key, value);
    case ROW_REQUESTS:
        return split_requests(division, &key, value);
    case ROW_LOCATION:
        key.kind = ROW_LOCATION_COPY;
        split_put(division, key.hash < division->split->cut ? SPLIT_UPPER : SPLIT_LOWER,
                  key, value);
        return STATUS_OK;
    case ROW_LOCATION_COPY:
    case ROW_LANE:
    case ROW_REFUSED:
    case ROW_COUNT:
    case ROW_SOURCE:
    case ROW_LEDGER_FLOOR:
    case ROW_HERITAGE:
        if (!MUTANT(split_lane_uncopied) || key.kind != ROW_SOURCE) {
            split_put(division, SPLIT_UPPER, key, value);
        }
        return STATUS_OK;
    case ROW_SHARD: /* done first */
    case ROW_SKU:
    case ROW_LEVEL:
    case ROW_LOTS:
    case ROW_SERIAL:
    case ROW_LOT_BLOCK:
    case ROW_COUNT_LINE:
    case ROW_DELIVERY:
    case ROW_HOLD_PART:
    case ROW_IMPORTED_CODE:
    case ROW_ORDER_KEY:
    case ROW_ORDER_STEP:
    case ROW_REDEMPTION:
    case ROW_REDEMPTION_COUNT:
    case ROW_REDEMPTION_ARCHIVE: /* every shard is asked for these */
    case ROW_REFUSAL:
    case ROW_SALE:
    case ROW_ALIAS:
    case ROW_PRODUCT:
        return STATUS_OK;
    }
    return STATUS_VERSION;
}

static enum status split_visit(void *context, const struct key_state *key,
                               const struct store_cursor *row)
{
    struct division *division = context;
    const struct split_stages *stages = &division->split->stages;
    bool early =
        stages->write != NULL && (key->kind == ROW_HOLD || key->kind == ROW_REQUESTS);
    division->batch = early ? &division->stage : division->last;
    TRY(split_row(division, *key, row->value));
    if (early && store_batch_bytes(&division->stage) >= stages->bytes) {
        TRY(stages->write(stages->context, &division->stage));
        store_batch_clear(&division->stage);
    }
    return STATUS_OK;
}

static enum status split_rows(struct division *division)
{
    const struct inventory_split *split = division->split;
    TRY(walk_rows(
        &(struct row_walk){split->store, split_visit, division, split->activity},
        split->range));
    store_batch_append(division->last, &division->stage);
    if (split->activity != NULL) {
        store_batch_append(split->activity, &division->converted);
    }
    return STATUS_OK;
}

/* A new kind of row that is keyed by hash and kept in memory needs a line here. */
void inventory_copy_activity(struct inventory *parent, struct store_batch *out_activity)
{
    ASSERT(store_batch_bytes(&parent->staged) == 0);
    flush_stage_all(parent);
    deliveries_stage_all(parent);
    imported_codes_stage_all(parent);
    lots_stage_all(parent);
    redemptions_stage_all(parent);
    refusals_stage_all(parent);
    sales_stage_all(parent);
    *out_activity = parent->staged;
    store_batch_init(&parent->staged);
}

enum status inventory_split(const struct inventory_split *split,
                            struct store_batch *batch)
{
    struct division division = {
        .split = split,
        .halves = {{split->range.start, split->cut}, {split->cut, split->range.end}},
        .last = batch,
        .batch = batch,
        .scratch = inventory_new(&(struct inventory_options){
            .range = split->range, .hash_seed = split->hash_seed})};
    arena_init(&division.arena, NULL, 0, 0);
    enum status status = split_shard_row(&division);
    if (status == STATUS_OK) {
        status = split_rows(&division);
    }
    inventory_free(division.scratch);
    store_batch_close(&division.stage);
    store_batch_close(&division.converted);
    arena_close(&division.arena);
    buffer_close(&division.key);
    buffer_close(&division.value);
    return status;
}

enum status inventory_stored_floor(struct store *store, struct key_range range,
                                   uint64_t *out_index)
{
    struct buffer key = {0}, value = {0};
    *out_index = 0;
    key_append_state(&key, &(struct key_state){.table = KEY_TABLE_SKU,
                                               .kind = ROW_LEDGER_FLOOR,
                                               .hash = range.start});
    enum status status = store_get(store, NULL, buffer_slice(&key), &value);
    if (status == STATUS_OK) {
        status = retention_decode(buffer_slice(&value), out_index);
    }
    buffer_close(&key);
    buffer_close(&value);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}
