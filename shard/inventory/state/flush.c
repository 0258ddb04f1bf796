/* SPDX-License-Identifier: Apache-2.0 */
/* Memory into a batch at one index, and back at start: all dealings with the store. */
#include <stdlib.h>

#include "shard/inventory/inventory_private.h"
#include "shard/inventory/state/rows.h"
#include "shard/storage/store.h"

enum {
    FLUSH_REQUEST_KEY_BYTES = 12, /* be64(chunk) be32(part) */
    FLUSH_HOLD_BYTES = 2048,
    FLUSH_STAGED_HISTORY_BYTES_MAX = 64,
    FLUSH_KEPT_SHARE =
        4, /* the staging buffer is kept if a flush used this share of it */
};

/* Rows of one key lie under its hash, rows of the shard as a whole at its range's first. */
static bool flush_of_key(enum row_kind kind)
{
    return kind < ROW_LOCATION_COPY || kind == ROW_COUNT_LINE || kind == ROW_ALIAS ||
           kind == ROW_PRODUCT || kind == ROW_HOLD_PART || kind == ROW_ORDER_STEP;
}

static void flush_key(const struct inventory *inventory, struct buffer *key,
                      enum row_kind kind, uint64_t hash)
{
    const struct key_state parts = {
        .table = KEY_TABLE_SKU,
        .kind = (uint8_t)kind,
        .hash = flush_of_key(kind) ? hash : inventory->options.range.start,
    };
    buffer_clear(key);
    key_append_state(key, &parts);
}

static void flush_key_level(const struct inventory *inventory, struct buffer *key,
                            const struct level_row *level)
{
    flush_key(inventory, key, ROW_LEVEL, level->sku->node.hash);
    buffer_append_slice(key, level->sku->node.id);
    encode_u8(key, 0);
    buffer_append_slice(key, level->location->node.id);
}

static void flush_key_hold(const struct inventory *inventory, struct buffer *key,
                           struct inventory_hold_id id)
{
    flush_key(inventory, key, ROW_HOLD, id.anchor);
    encode_be64(key, id.unique);
}

static void flush_key_count(const struct inventory *inventory, struct buffer *key,
                            const struct count_row *count)
{
    flush_key(inventory, key, ROW_COUNT, 0);
    buffer_append_slice(key, count->node.id);
}

static void flush_key_count_line(const struct inventory *inventory, struct buffer *key,
                                 const struct count_line *line)
{
    flush_key(inventory, key, ROW_COUNT_LINE, line->node.hash);
    buffer_append_slice(key, line->count->node.id);
    encode_u8(key, 0);
    buffer_append_slice(key, line->node.id);
}

static void flush_key_hold_part(const struct inventory *inventory, struct buffer *key,
                                const struct part_row *part)
{
    flush_key(inventory, key, ROW_HOLD_PART, part->sku->node.hash);
    encode_be64(key, part->id.anchor);
    encode_be64(key, part->id.unique);
}

static void flush_key_part(const struct inventory *inventory, struct buffer *key,
                           uint64_t chunk, uint32_t part)
{
    flush_key(inventory, key, ROW_REQUESTS, 0);
    encode_be64(key, chunk);
    encode_u8(key, (uint8_t)(part >> 24));
    encode_u8(key, (uint8_t)(part >> 16));
    encode_u8(key, (uint8_t)(part >> 8));
    encode_u8(key, (uint8_t)part);
}

/* --- Deletions: behind the rows staged so far, before all that are still dirty ----------- */

static void flush_delete(struct inventory *inventory, const struct buffer *key)
{
    store_batch_delete(&inventory->staged, buffer_slice(key));
}

void flush_delete_sku(struct inventory *inventory, const struct sku_row *sku)
{
    struct buffer key;
    buffer_init(&key);
    flush_key(inventory, &key, ROW_SKU, sku->node.hash);
    buffer_append_slice(&key, sku->node.id);
    flush_delete(inventory, &key);
    for (uint32_t i = 0; i < sku->level_count; i++) {
        flush_key_level(inventory, &key, sku->levels[i]);
        flush_delete(inventory, &key);
    }
    buffer_close(&key);
}

void flush_delete_alias(struct inventory *inventory, const struct alias_row *row)
{
    struct buffer key;
    buffer_init(&key);
    flush_key(inventory, &key, ROW_ALIAS, row->node.hash);
    buffer_append_slice(&key, row->node.id);
    flush_delete(inventory, &key);
    buffer_close(&key);
}

void flush_delete_product(struct inventory *inventory, const struct product_row *row)
{
    struct buffer key;
    buffer_init(&key);
    flush_key(inventory, &key, ROW_PRODUCT, row->node.hash);
    buffer_append_slice(&key, row->node.id);
    flush_delete(inventory, &key);
    buffer_close(&key);
}

void flush_delete_hold(struct inventory *inventory, const struct hold_row *hold)
{
    struct buffer key;
    buffer_init(&key);
    flush_key_hold(inventory, &key, hold->id);
    flush_delete(inventory, &key);
    buffer_close(&key);
}

void flush_delete_count(struct inventory *inventory, const struct count_row *count)
{
    struct buffer key;
    buffer_init(&key);
    flush_key_count(inventory, &key, count);
    flush_delete(inventory, &key);
    for (const struct table_node *node = table_next(&count->lines, NULL); node != NULL;
         node = table_next(&count->lines, node)) {
        flush_key_count_line(inventory, &key,
                             CONTAINER_OF(node, const struct count_line, node));
        flush_delete(inventory, &key);
    }
    buffer_close(&key);
}

void flush_delete_part(struct inventory *inventory, const struct part_row *part)
{
    struct buffer key;
    buffer_init(&key);
    flush_key_hold_part(inventory, &key, part);
    flush_delete(inventory, &key);
    buffer_close(&key);
}

void flush_delete_prepared(struct inventory *inventory, const struct order_step *step)
{
    flush_key(inventory, &inventory->scratch.key, ROW_ORDER_STEP, step->key);
    encode_be64(&inventory->scratch.key, step->id);
    flush_delete(inventory, &inventory->scratch.key);
}

void flush_delete_source(struct inventory *inventory, const struct source_lane *lane)
{
    flush_key(inventory, &inventory->scratch.key, ROW_SOURCE, 0);
    encode_be64(&inventory->scratch.key, lane->id.high);
    encode_be64(&inventory->scratch.key, lane->id.low);
    flush_delete(inventory, &inventory->scratch.key);
}

void flush_delete_chunk(struct inventory *inventory, const struct request_chunk *chunk)
{
    struct buffer key;
    buffer_init(&key);
    for (uint32_t part = 0; part < chunk->part_next; part++) {
        flush_key_part(inventory, &key, chunk->sequence, part);
        flush_delete(inventory, &key);
    }
    buffer_close(&key);
}

/* --- Rows as stored ---------------------------------------------------------------------------- */

void flush_level_stored(const struct level_row *level, struct stored_level *out)
{
    memcpy(out->buckets, level->buckets, sizeof out->buckets);
    out->etag = level->etag;
    out->update_ms = level->update_ms;
    out->movement_sequence = level->movement_sequence;
    out->movement = level->movement;
    out->stamps =
        level->stamps != NULL ? *level->stamps : (struct level_stamps){.count = 0};
    out->allotments = level->allotments;
    out->history = level->history != NULL
                       ? slice_of(level->history->bytes, level->history->size)
                       : slice_of(NULL, 0);
}

void flush_hold_stored(const struct hold_row *hold, struct buffer *out)
{
    struct stored_hold stored = {
        .sequence = hold->sequence,
        .end_sequence = hold->end_sequence,
        .home = hold->home,
        .partly = hold->partly,
    };
    struct arena arena;
    uint8_t block[FLUSH_HOLD_BYTES]; /* enough for most */
    bool *remote;
    arena_init(&arena, block, sizeof block, 0);
    view_hold_row(hold, &arena, &stored.hold);
    remote = arena_zalloc(&arena, hold->line_count + 1);
    for (uint32_t i = 0; remote != NULL && i < hold->line_count; i++) {
        remote[i] = hold->lines[i].remote;
    }
    stored.remote = remote;
    struct buffer order;
    buffer_init(&order);
    order_hold_encode(&order, hold);
    stored.order = buffer_slice(&order);
    rows_hold_encode(out, &stored);
    buffer_close(&order);
    arena_close(&arena);
}

void flush_count_stored(const struct count_row *count, struct stored_count *out)
{
    *out = (struct stored_count){.location_id = count->location->node.id,
                                 .at_submit = count->at_submit,
                                 .start_ms = count->start_ms};
}

void flush_count_line_stored(const struct count_line *line, struct stored_count_line *out)
{
    *out = (struct stored_count_line){.baseline = line->baseline,
                                      .counted = line->submitted ? line->counted : 0,
                                      .submitted = line->submitted,
                                      .superseded = line->superseded,
                                      .baseline_ms = line->baseline_ms,
                                      .lots = line->lots,
                                      .changes = line->changes};
}

void flush_shard_stored(const struct inventory *inventory, struct stored_shard *out)
{
    *out = (struct stored_shard){
        .log_ms = inventory->log_ms,
        .floor_ms = inventory->floor_ms,
        .hold_sequence = inventory->hold_sequence,
        .end_sequence = inventory->end_sequence,
        .holds_expired = inventory->holds_expired,
        .movement_count = inventory->movement_count,
        .chunk_next = inventory->chunk_next,
        .indexed_from = inventory->indexed_from,
        .folded_from = inventory->folded_from,
    };
}

/* --- Collect ------------------------------------------------------------------------------------ */

static void flush_put(struct store_batch *batch, struct flush_scratch *scratch)
{
    store_batch_put(batch, buffer_slice(&scratch->key), buffer_slice(&scratch->value));
    buffer_clear(&scratch->value);
}

void flush_put_prepared(struct inventory *inventory, const struct order_step *step)
{
    struct flush_scratch *scratch = &inventory->scratch;
    flush_key(inventory, &scratch->key, ROW_ORDER_STEP, step->key);
    encode_be64(&scratch->key, step->id);
    order_step_encode(&scratch->value, step);
    flush_put(&inventory->staged, scratch);
}

static void flush_level(const struct inventory *inventory, const struct level_row *level,
                        struct store_batch *batch, struct flush_scratch *scratch)
{
    struct stored_level stored;
    flush_level_stored(level, &stored);
    flush_key_level(inventory, &scratch->key, level);
    rows_level_encode(&scratch->value, &stored);
    flush_put(batch, scratch);
}

static void flush_catalog(struct inventory *inventory, struct store_batch *batch,
                          struct flush_scratch *scratch)
{
    struct list *node;
    while ((node = list_pop(&inventory->dirty_skus)) != NULL) {
        const struct sku_row *sku = LIST_ENTRY(node, struct sku_row, dirty);
        flush_key(inventory, &scratch->key, ROW_SKU, sku->node.hash);
        buffer_append_slice(&scratch->key, sku->node.id);
        buffer_append(&scratch->value, sku->document, sku->document_size);
        flush_put(batch, scratch);
    }
    while ((node = list_pop(&inventory->dirty_locations)) != NULL) {
        const struct location_row *row = LIST_ENTRY(node, struct location_row, dirty);
        flush_key(inventory, &scratch->key, row->copy ? ROW_LOCATION_COPY : ROW_LOCATION,
                  row->node.hash);
        buffer_append_slice(&scratch->key, row->node.id);
        rows_location_encode(&scratch->value, row->view);
        flush_put(batch, scratch);
    }
    while ((node = list_pop(&inventory->dirty_aliases)) != NULL) {
        const struct alias_row *row = LIST_ENTRY(node, struct alias_row, dirty);
        const struct inventory_alias alias = view_alias(row);
        flush_key(inventory, &scratch->key, ROW_ALIAS, row->node.hash);
        buffer_append_slice(&scratch->key, row->node.id);
        rows_alias_encode(&scratch->value, &alias);
        flush_put(batch, scratch);
    }
    while ((node = list_pop(&inventory->dirty_products)) != NULL) {
        const struct product_row *row = LIST_ENTRY(node, struct product_row, dirty);
        flush_key(inventory, &scratch->key, ROW_PRODUCT, row->node.hash);
        buffer_append_slice(&scratch->key, row->node.id);
        buffer_append(&scratch->value, row->document, row->document_size);
        flush_put(batch, scratch);
    }
}

static void flush_hold(const struct inventory *inventory, const struct hold_row *hold,
                       struct store_batch *batch, struct flush_scratch *scratch)
{
    flush_key_hold(inventory, &scratch->key, hold->id);
    flush_hold_stored(hold, &scratch->value);
    flush_put(batch, scratch);
}

static void flush_part(const struct inventory *inventory, const struct part_row *part,
                       struct store_batch *batch, struct flush_scratch *scratch)
{
    flush_key_hold_part(inventory, &scratch->key, part);
    rows_part_encode(&scratch->value, part);
    flush_put(batch, scratch);
}

/* Rows are encoded while they are in the cache, unless another shard is about to change them again. */
static void flush_stock(struct inventory *inventory, struct store_batch *batch,
                        struct flush_scratch *scratch)
{
    struct list *node;
    while ((node = list_pop(&inventory->dirty_levels)) != NULL) {
        const struct level_row *level = LIST_ENTRY(node, struct level_row, dirty);
        if (level->history != NULL &&
            level->history->size > FLUSH_STAGED_HISTORY_BYTES_MAX) {
            state_dirty(inventory, &inventory->deferred_levels, node,
                        level->history->size);
        } else {
            flush_level(inventory, level, batch, scratch);
        }
    }
    while ((node = list_pop(&inventory->dirty_holds)) != NULL) {
        const struct hold_row *hold = LIST_ENTRY(node, struct hold_row, dirty);
        order_index_follow(inventory, hold);
        if (hold_home_settled(hold)) {
            flush_hold(inventory, hold, batch, scratch);
        } else {
            list_append(&inventory->deferred_holds, node);
        }
    }
    while ((node = list_pop(&inventory->dirty_parts)) != NULL) {
        const struct part_row *part = LIST_ENTRY(node, struct part_row, dirty);
        if (part->state != HOLD_STATE_TENTATIVE) {
            flush_part(inventory, part, batch, scratch);
        } else {
            list_append(&inventory->deferred_parts, node);
        }
    }
}

static void flush_counts(struct inventory *inventory, struct store_batch *batch,
                         struct flush_scratch *scratch)
{
    struct list *node;
    while ((node = list_pop(&inventory->dirty_counts)) != NULL) {
        const struct count_row *count = LIST_ENTRY(node, struct count_row, dirty);
        struct stored_count stored;
        flush_count_stored(count, &stored);
        flush_key_count(inventory, &scratch->key, count);
        rows_count_encode(&scratch->value, &stored);
        flush_put(batch, scratch);
    }
    while ((node = list_pop(&inventory->dirty_count_lines)) != NULL) {
        const struct count_line *line = LIST_ENTRY(node, struct count_line, dirty);
        struct stored_count_line stored;
        flush_count_line_stored(line, &stored);
        flush_key_count_line(inventory, &scratch->key, line);
        rows_count_line_encode(&scratch->value, &stored);
        flush_put(batch, scratch);
    }
}

static void flush_memory_of_requests(struct inventory *inventory,
                                     struct store_batch *batch,
                                     struct flush_scratch *scratch)
{
    struct list *node;
    for (node = inventory->chunks.previous; node != &inventory->chunks;
         node = node->previous) {
        struct request_chunk *chunk = LIST_ENTRY(node, struct request_chunk, chunks);
        if (!requests_part_take(chunk, &scratch->value)) {
            break; /* records are appended to the newest: all before are written */
        }
        flush_key_part(inventory, &scratch->key, chunk->sequence, chunk->part_next++);
        flush_put(batch, scratch);
    }
}

static void flush_lanes(struct inventory *inventory, struct store_batch *batch,
                        struct flush_scratch *scratch)
{
    struct import_change change;
    while (import_lanes_collect(&inventory->lanes, &change, &scratch->value)) {
        flush_key(inventory, &scratch->key, change.of_block ? ROW_REFUSED : ROW_LANE, 0);
        encode_be64(&scratch->key, change.import_id.high);
        encode_be64(&scratch->key, change.import_id.low);
        if (change.of_block) {
            encode_be64(&scratch->key, change.base);
        }
        if (change.gone) {
            store_batch_delete(batch, buffer_slice(&scratch->key));
            buffer_clear(&scratch->key);
        } else {
            flush_put(batch, scratch);
        }
    }
}

static void flush_sources(struct inventory *inventory, struct store_batch *batch,
                          struct flush_scratch *scratch)
{
    const struct source_lane *lane;
    while ((lane = source_lanes_collect(&inventory->sources)) != NULL) {
        flush_key(inventory, &scratch->key, ROW_SOURCE, 0);
        encode_be64(&scratch->key, lane->id.high);
        encode_be64(&scratch->key, lane->id.low);
        source_lane_encode(&scratch->value, lane);
        flush_put(batch, scratch);
    }
}

static void flush_ledger_row(struct store_batch *batch, struct flush_scratch *scratch,
                             const struct key_order *parts, const struct buffer *row)
{
    if (row->size > 0) {
        buffer_clear(&scratch->key);
        key_append_order(&scratch->key, parts);
        store_batch_put(batch, buffer_slice(&scratch->key), buffer_slice(row));
    }
}

static void flush_ledger(struct inventory *inventory, struct store_batch *batch,
                         struct flush_scratch *scratch)
{
    /* What is not collected stands at the end: collect goes by index, and so do blocks. */
    struct list *node = inventory->blocks.previous;
    while (node != &inventory->blocks &&
           !LIST_ENTRY(node, struct ledger_block, blocks)->collected) {
        node = node->previous;
    }
    for (node = node->next; node != &inventory->blocks; node = node->next) {
        struct ledger_block *block = LIST_ENTRY(node, struct ledger_block, blocks);
        struct key_order parts = {
            .shard_id = inventory->options.shard_id,
            .index = block->index,
            .sub = LEDGER_SUB_MOVEMENTS,
        };
        flush_ledger_row(batch, scratch, &parts, &block->bytes);
        parts.sub = LEDGER_SUB_HOLDS;
        flush_ledger_row(batch, scratch, &parts, &block->holds);
        for (size_t i = 0; i < block->term_count; i++) {
            const uint8_t version = ROW_VERSION;
            parts = ledger_index_key(inventory, block->terms[i], block->index);
            buffer_clear(&scratch->key);
            key_append_order(&scratch->key, &parts);
            store_batch_put(batch, buffer_slice(&scratch->key), slice_of(&version, 1));
        }
        block->collected = true;
    }
}

void flush_stage_settled(struct inventory *inventory)
{
    flush_stock(inventory, &inventory->staged, &inventory->scratch);
}

void flush_stage(struct inventory *inventory)
{
    struct store_batch *batch = &inventory->staged;
    struct flush_scratch *scratch = &inventory->scratch;
    flush_stage_settled(inventory);
    for (struct list *node; (node = list_pop(&inventory->deferred_holds)) != NULL;) {
        flush_hold(inventory, LIST_ENTRY(node, struct hold_row, dirty), batch, scratch);
    }
    for (struct list *node; (node = list_pop(&inventory->deferred_parts)) != NULL;) {
        flush_part(inventory, LIST_ENTRY(node, struct part_row, dirty), batch, scratch);
    }
}

void flush_stage_scratch(struct inventory *inventory)
{
    flush_put(&inventory->staged, &inventory->scratch);
}

void flush_stage_all(struct inventory *inventory)
{
    struct store_batch *batch = &inventory->staged;
    struct flush_scratch *scratch = &inventory->scratch;
    for (struct map_node *node = NULL;
         (node = map_next(&inventory->holds, node)) != NULL;) {
        flush_hold(inventory, CONTAINER_OF(node, struct hold_row, node), batch, scratch);
    }
    for (struct map_node *node = NULL;
         (node = map_next(&inventory->parts, node)) != NULL;) {
        flush_part(inventory, CONTAINER_OF(node, struct part_row, node), batch, scratch);
    }
    for (struct map_node *node = NULL;
         (node = map_next(&inventory->prepared, node)) != NULL;) {
        flush_put_prepared(inventory, CONTAINER_OF(node, struct order_step, node));
    }
    for (struct table_node *node = NULL;
         (node = table_next(&inventory->locations, node)) != NULL;) {
        state_changed(&inventory->dirty_locations,
                      &CONTAINER_OF(node, struct location_row, node)->dirty);
    }
    for (struct table_node *count = NULL;
         (count = table_next(&inventory->counts, count)) != NULL;) {
        for (struct table_node *node = NULL;
             (node = table_next(&CONTAINER_OF(count, struct count_row, node)->lines,
                                node)) != NULL;) {
            state_changed(&inventory->dirty_count_lines,
                          &CONTAINER_OF(node, struct count_line, node)->dirty);
        }
    }
    flush_catalog(inventory, batch, scratch);
    flush_counts(inventory, batch, scratch);
}

void inventory_collect(struct inventory *inventory, struct store_batch *batch)
{
    struct flush_scratch *scratch = &inventory->scratch;
    ASSERT(!inventory->apply.open);
    flush_stage(inventory);
    store_batch_append(batch, &inventory->staged);
    /* A busy shard keeps the memory, because new pages cost more than the rows in them. */
    if (store_batch_bytes(&inventory->staged) <
        inventory->staged.changes.capacity / FLUSH_KEPT_SHARE) {
        store_batch_close(&inventory->staged);
    }
    store_batch_clear(&inventory->staged);
    for (struct list *node; (node = list_pop(&inventory->deferred_levels)) != NULL;) {
        flush_level(inventory, LIST_ENTRY(node, struct level_row, dirty), batch, scratch);
    }
    flush_catalog(inventory, batch, scratch);
    flush_counts(inventory, batch, scratch);
    lots_collect(inventory, batch);
    flush_memory_of_requests(inventory, batch, scratch);
    flush_lanes(inventory, batch, scratch);
    flush_sources(inventory, batch, scratch);
    flush_ledger(inventory, batch, scratch);
    retention_collect(inventory, batch);
    ledger_index_sweep(inventory, batch);
    if (inventory->dirty_heritage) {
        flush_key(inventory, &scratch->key, ROW_HERITAGE, 0);
        heritage_encode(&scratch->value, &inventory->heritage);
        flush_put(batch, scratch);
        inventory->dirty_heritage = false;
    }
    if (inventory->dirty_shard) {
        struct stored_shard stored;
        flush_shard_stored(inventory, &stored);
        flush_key(inventory, &scratch->key, ROW_SHARD, 0);
        rows_shard_encode(&scratch->value, &stored);
        flush_put(batch, scratch);
        inventory->dirty_shard = false;
    }
    inventory->dirty_bytes = 0;
    buffer_close(&scratch->value);
}

void inventory_flushed(struct inventory *inventory, uint64_t index)
{
    if (store_batch_bytes(&inventory->staged) == 0) { /* the shard has gone idle */
        store_batch_close(&inventory->staged);
    }
    redemption_archive_flushed(inventory, index);
    while (!list_empty(&inventory->blocks)) {
        struct ledger_block *block =
            LIST_ENTRY(inventory->blocks.next, struct ledger_block, blocks);
        if (!block->collected || block->index > index) {
            return;
        }
        list_remove(&block->blocks);
        map_remove(&inventory->block_map, &block->node);
        ledger_block_free(block);
    }
}

uint64_t inventory_dirty_bytes(const struct inventory *inventory)
{
    return inventory->dirty_bytes + store_batch_bytes(&inventory->staged);
}
