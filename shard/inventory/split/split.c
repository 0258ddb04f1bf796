/* SPDX-License-Identifier: Apache-2.0 */
/* One pass over the parent's rows. */
#include "shard/base/mutant.h"
#include "shard/inventory/split/split_private.h"
#include "shard/inventory/state/rows.h"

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
    case ROW_COUNT_LINE:
    case ROW_DELIVERY:
    case ROW_HOLD_PART:
    case ROW_ORDER_STEP:
    case ROW_REDEMPTION:
    case ROW_REFUSAL:
    case ROW_SALE:
    case ROW_ALIAS:
    case ROW_PRODUCT:
        return STATUS_OK;
    }
    return STATUS_VERSION;
}

static enum status split_rows(struct division *division)
{
    struct store_cursor *cursor = NULL;
    key_bounds_range(KEY_TABLE_SKU, division->split->range, &division->key,
                     &division->value);
    const struct store_scan scan = {.start = buffer_slice(&division->key),
                                    .end = buffer_slice(&division->value),
                                    .uncached = true};
    enum status status = store_cursor_open(division->split->store, &scan, &cursor);
    for (; status == STATUS_OK && cursor->valid; store_cursor_next(cursor)) {
        struct key_state key;
        status = key_parse_state(cursor->key, &key)
                     ? split_row(division, key, cursor->value)
                     : STATUS_CHECKSUM;
    }
    status = status == STATUS_OK ? cursor->status : status;
    store_cursor_close(cursor);
    return status;
}

enum status inventory_split(const struct inventory_split *split,
                            struct store_batch *batch)
{
    struct division division = {
        .split = split,
        .halves = {{split->range.start, split->cut}, {split->cut, split->range.end}},
        .batch = batch,
        .scratch = inventory_new(&(struct inventory_options){
            .range = split->range, .hash_seed = split->hash_seed})};
    arena_init(&division.arena, NULL, 0, 0);
    enum status status = split_shard_row(&division);
    if (status == STATUS_OK) {
        status = split_rows(&division);
    }
    inventory_free(division.scratch);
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
