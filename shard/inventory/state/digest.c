/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The state as one number: the sum, modulo 2^64, of the hashes of all rows as stored. A sum
 * does not depend on the order of walking, and rows are stored canonically.
 */
#include "shard/inventory/inventory_private.h"
#include "shard/inventory/state/rows.h"

static uint64_t digest_row(enum row_kind kind, uint64_t hash, struct slice id,
                           struct buffer *row)
{
    encode_bytes(row, id);
    hash = hash64(buffer_slice(row), hash ^ (uint64_t)kind);
    buffer_clear(row);
    return hash;
}

static uint64_t digest_skus(const struct inventory *inventory, struct buffer *row,
                            struct digest_part part)
{
    uint64_t sum = 0;
    for (const struct table_node *node = table_part_next(part, &inventory->skus, NULL);
         node != NULL; node = table_part_next(part, &inventory->skus, node)) {
        const struct sku_row *sku = CONTAINER_OF(node, const struct sku_row, node);
        buffer_append(row, sku->document, sku->document_size);
        sum += digest_row(ROW_SKU, node->hash, node->id, row);
        for (uint32_t i = 0; i < sku->level_count; i++) {
            struct stored_level stored;
            flush_level_stored(sku->levels[i], &stored);
            rows_level_encode(row, &stored);
            sum +=
                digest_row(ROW_LEVEL, node->hash, sku->levels[i]->location->node.id, row);
        }
    }
    return sum;
}

static uint64_t digest_requests(const struct inventory *inventory, struct buffer *row,
                                struct digest_part part)
{
    uint64_t sum = 0;
    for (const struct list *node = inventory->chunks.next; node != &inventory->chunks;
         node = node->next) {
        const struct request_chunk *chunk =
            LIST_ENTRY(node, const struct request_chunk, chunks);
        if (!digest_part_has(part, chunk->sequence)) {
            continue;
        }
        for (const struct request_record *record = chunk->first; record != NULL;
             record = record->next_in_chunk) {
            encode_be64(row, (uint64_t)chunk->start_ms);
            encode_u8(row, record->replaced);
            requests_encode(row, record);
            sum += digest_row(ROW_REQUESTS, chunk->sequence, slice_of(NULL, 0), row);
        }
    }
    return sum;
}

static uint64_t digest_maps(const struct inventory *inventory, struct buffer *row,
                            struct digest_part part)
{
    uint64_t sum = 0;
    for (const struct map_node *node = digest_part_next(part, &inventory->holds, NULL);
         node != NULL; node = digest_part_next(part, &inventory->holds, node)) {
        const struct hold_row *hold = CONTAINER_OF(node, const struct hold_row, node);
        flush_hold_stored(hold, row);
        encode_be64(row, hold->id.unique);
        sum += digest_row(ROW_HOLD, hold->id.anchor, slice_of(NULL, 0), row);
    }
    for (const struct map_node *node = digest_part_next(part, &inventory->parts, NULL);
         node != NULL; node = digest_part_next(part, &inventory->parts, node)) {
        const struct part_row *share = CONTAINER_OF(node, const struct part_row, node);
        rows_part_encode(row, share);
        encode_be64(row, share->id.anchor);
        encode_be64(row, share->id.unique);
        sum += digest_row(ROW_HOLD_PART, share->sku->node.hash, slice_of(NULL, 0), row);
    }
    for (const struct map_node *node = digest_part_next(part, &inventory->prepared, NULL);
         node != NULL; node = digest_part_next(part, &inventory->prepared, node)) {
        order_step_encode(row, CONTAINER_OF(node, const struct order_step, node));
        sum += digest_row(ROW_ORDER_STEP, 0, slice_of(NULL, 0), row);
    }
    for (const struct map_node *node =
             digest_part_next(part, &inventory->sources.lanes, NULL);
         node != NULL; node = digest_part_next(part, &inventory->sources.lanes, node)) {
        const struct source_lane *lane =
            CONTAINER_OF(node, const struct source_lane, node);
        source_lane_encode(row, lane);
        encode_be64(row, lane->id.high);
        sum += digest_row(ROW_SOURCE, lane->id.low, slice_of(NULL, 0), row);
    }
    for (const struct table_node *node =
             table_part_next(part, &inventory->locations, NULL);
         node != NULL; node = table_part_next(part, &inventory->locations, node)) {
        const struct location_row *location =
            CONTAINER_OF(node, const struct location_row, node);
        rows_location_encode(row, location->view);
        sum += digest_row(location->copy ? ROW_LOCATION_COPY : ROW_LOCATION, node->hash,
                          node->id, row);
    }
    for (const struct table_node *node = table_part_next(part, &inventory->aliases, NULL);
         node != NULL; node = table_part_next(part, &inventory->aliases, node)) {
        const struct inventory_alias alias =
            view_alias(CONTAINER_OF(node, const struct alias_row, node));
        rows_alias_encode(row, &alias);
        sum += digest_row(ROW_ALIAS, node->hash, node->id, row);
    }
    for (const struct table_node *node =
             table_part_next(part, &inventory->products, NULL);
         node != NULL; node = table_part_next(part, &inventory->products, node)) {
        const struct product_row *product =
            CONTAINER_OF(node, const struct product_row, node);
        buffer_append(row, product->document, product->document_size);
        sum += digest_row(ROW_PRODUCT, node->hash, node->id, row);
    }
    return sum;
}

static uint64_t digest_counts(const struct inventory *inventory, struct buffer *row,
                              struct digest_part part)
{
    uint64_t sum = 0;
    for (const struct table_node *node = table_next(&inventory->counts, NULL);
         node != NULL; node = table_next(&inventory->counts, node)) {
        const struct count_row *count = CONTAINER_OF(node, const struct count_row, node);
        struct stored_count stored;
        flush_count_stored(count, &stored);
        if (part.index == 0) {
            rows_count_encode(row, &stored);
            sum += digest_row(ROW_COUNT, 0, node->id, row);
        }
        for (const struct table_node *inner = table_part_next(part, &count->lines, NULL);
             inner != NULL; inner = table_part_next(part, &count->lines, inner)) {
            struct stored_count_line line;
            flush_count_line_stored(CONTAINER_OF(inner, const struct count_line, node),
                                    &line);
            rows_count_line_encode(row, &line);
            encode_bytes(row, node->id);
            sum += digest_row(ROW_COUNT_LINE, inner->hash, inner->id, row);
        }
    }
    return sum;
}

static uint64_t digest_undivided(const struct inventory *inventory, struct buffer *row)
{
    struct stored_shard stored;
    uint64_t sum = import_lanes_digest(&inventory->lanes);
    sum += inventory->retention.ledger_floor * hash_mix(ROW_LEDGER_FLOOR);
    if (inventory->heritage.restored || inventory->heritage.scoped) {
        heritage_encode(row, &inventory->heritage);
        sum += digest_row(ROW_HERITAGE, 0, slice_of(NULL, 0), row);
    }
    flush_shard_stored(inventory, &stored);
    rows_shard_encode(row, &stored);
    encode_zigzag(row, level_clip(inventory->units_on_hand));
    encode_varint(row, inventory->holds_open);
    encode_varint(row, inventory->level_count);
    return sum + digest_row(ROW_SHARD, 0, slice_of(NULL, 0), row);
}

uint64_t inventory_digest_part(const struct inventory *inventory, struct digest_part part)
{
    struct buffer row = {0};
    uint64_t sum = part.index == 0 ? digest_undivided(inventory, &row) : 0;
    sum += digest_skus(inventory, &row, part);
    sum += digest_requests(inventory, &row, part);
    sum += digest_maps(inventory, &row, part);
    sum += digest_counts(inventory, &row, part);
    sum += refusals_digest(inventory, part);
    sum += deliveries_digest(inventory, part);
    sum += lots_digest(inventory, part);
    sum += redemptions_digest(inventory, part);
    sum += sales_digest(inventory, part);
    buffer_close(&row);
    return sum;
}

uint64_t inventory_digest(const struct inventory *inventory)
{
    return inventory_digest_part(inventory, DIGEST_WHOLE);
}
