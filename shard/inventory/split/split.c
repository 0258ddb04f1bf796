/* SPDX-License-Identifier: Apache-2.0 */
/* One pass over the parent's rows. */
#include <stdlib.h>

#include "shard/base/mutant.h"
#include "shard/inventory/split/split_private.h"
#include "shard/inventory/state/rows.h"
#include "shard/inventory/state/walk.h"

enum {
    SPLIT_ROWS_PER_SEEK = 256, /* a scan reads so many in the time of finding one hash */
    SPLIT_SEEKS_FEW = 64,
};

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
    struct row_walk walk = {split->store, split_visit, division, false};
    if (split->only.count == 0) {
        TRY(walk_rows(&walk, split->range));
    }
    for (size_t i = 0; i < split->only.count; i++) {
        walk.short_range = split->only.hashes[i] != split->range.start;
        TRY(walk_rows(&walk, walk_one_hash(split->only.hashes[i])));
    }
    store_batch_append(division->last, &division->stage);
    return STATUS_OK;
}

static int split_compare_hashes(const void *a, const void *b)
{
    const uint64_t *x = a, *y = b;
    return (*x > *y) - (*x < *y);
}

struct split_hashes inventory_split_hashes(const struct inventory *inventory)
{
    size_t most = 1 + inventory->locations.count + inventory->holds.count, count = 0;
    struct split_hashes only = {0};
    if (most >
            1 + (inventory->skus.count + inventory->level_count) / SPLIT_ROWS_PER_SEEK &&
        most > SPLIT_SEEKS_FEW) {
        return only;
    }
    only.hashes = memory_alloc(most * sizeof *only.hashes);
    only.hashes[count++] = inventory->options.range.start;
    for (const struct table_node *node = table_next(&inventory->locations, NULL);
         node != NULL; node = table_next(&inventory->locations, node)) {
        if (state_owns(inventory, node->hash)) {
            only.hashes[count++] = node->hash;
        }
    }
    for (const struct map_node *node = map_next(&inventory->holds, NULL); node != NULL;
         node = map_next(&inventory->holds, node)) {
        only.hashes[count++] = CONTAINER_OF(node, const struct hold_row, node)->id.anchor;
    }
    qsort(only.hashes, count, sizeof *only.hashes, split_compare_hashes);
    for (size_t i = 0; i < count; i++) {
        if (i == 0 || only.hashes[i] != only.hashes[only.count - 1]) {
            only.hashes[only.count++] = only.hashes[i];
        }
    }
    return only;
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
