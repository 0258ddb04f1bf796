/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The feed: the ledger in the order of the log, filtered, from any place that is not too
 * old. A watcher asks again whenever the shard has applied something, so that nothing is
 * kept for it here.
 */
#include <stdlib.h>

#include "shard/base/mutant.h"
#include "shard/inventory/inventory_private.h"
#include "shard/inventory/query/location_set.h"

enum {
    FEED_SCAN_MAX = 4000, /* movements passed over for one page */
};

struct feed {
    const struct inventory *inventory;
    const struct inventory_query *query;
    struct arena *arena;
    int64_t cutoff_ms;
    struct inventory_movement *movements;
    uint32_t count;
    uint32_t size;
    uint32_t scanned;
    size_t serial_bytes; /* which alone can make a page large */
    bool begun;
    struct ledger_position next; /* index 0: the end was reached */
};

static bool feed_of_sku(const struct feed *feed, struct slice sku_id)
{
    const uint64_t *hashes = feed->query->sku_hashes;
    uint32_t low = 0, high = feed->query->sku_hash_count;
    uint64_t hash;
    if (high == 0) {
        return true;
    }
    hash = state_hash(feed->inventory, sku_id);
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (hashes[middle] < hash) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low < feed->query->sku_hash_count && hashes[low] == hash;
}

/* A move between locations is of both. */
static bool feed_of_location(const struct feed *feed,
                             const struct inventory_movement *movement)
{
    return feed->query->location_count == 0 ||
           location_set_has(feed->query, movement->location_id) ||
           (movement->to.location_id.size > 0 &&
            location_set_has(feed->query, movement->to.location_id));
}

static enum status feed_visit(void *context, struct ledger_page *page)
{
    struct feed *feed = context;
    const struct ledger_position *from = &feed->query->from;
    size_t first = page->index == from->index ? from->sub : 0;
    if (MUTANT(feed_entry_skipped) && page->count > 1 && first == 0) {
        first = 1;
    }
    for (size_t i = first; i < page->count; i++) {
        const struct inventory_movement *movement = &page->movements[i];
        if (!feed->begun && movement->log_ms < feed->cutoff_ms) {
            return STATUS_RESUME_POINT_COMPACTED;
        }
        feed->begun = true;
        if (feed->count == feed->size || feed->scanned == FEED_SCAN_MAX ||
            feed->serial_bytes >= READ_ANSWER_BYTES_MAX / 2) {
            feed->next = movement->position;
            return STATUS_CANCELLED; /* the page is full */
        }
        feed->scanned++;
        if (feed_of_location(feed, movement) && feed_of_sku(feed, movement->sku_id) &&
            ledger_owns(feed->inventory, movement)) {
            ledger_copy(movement, feed->arena, &feed->movements[feed->count++]);
            feed->serial_bytes += movement->trace.serials.size;
        }
    }
    return STATUS_OK;
}

/* --- The oldest place ------------------------------------------------------------------ */

/* All rows begin with their version and their time. */
static enum status feed_first_visit(void *context, const struct key_order *key,
                                    struct slice row)
{
    struct feed_block *block = context;
    struct reader reader;
    reader_init(&reader, row);
    (void)read_u8(&reader);
    *block = (struct feed_block){true, key->index, read_zigzag(&reader)};
    return reader.failed ? STATUS_CHECKSUM : STATUS_CANCELLED;
}

enum status feed_first(const struct inventory *inventory, uint64_t index,
                       struct feed_block *out)
{
    enum status status;
    *out = (struct feed_block){.found = false};
    status = ledger_scan(inventory, index, feed_first_visit, out);
    return status == STATUS_CANCELLED ? STATUS_OK : status;
}

/* Log times grow with the index: strides outwards, then halves. */
enum status feed_oldest(const struct inventory *inventory, uint64_t low,
                        int64_t cutoff_ms, struct ledger_position *out)
{
    uint64_t stride = 1, high = UINT64_MAX;
    struct feed_block block = {.found = false};
    while (high == UINT64_MAX) {
        TRY(feed_first(inventory, low + stride, &block));
        if (!block.found || block.log_ms >= cutoff_ms) {
            high = low + stride;
        } else {
            low = block.index;
            stride *= 2;
        }
    }
    while (high - low > 1) {
        uint64_t middle = low + (high - low) / 2;
        TRY(feed_first(inventory, middle, &block));
        if (!block.found || block.log_ms >= cutoff_ms) {
            high = middle;
        } else {
            low = block.index < high ? block.index : high - 1;
        }
    }
    *out = (struct ledger_position){inventory->options.shard_id, high, 0};
    return STATUS_OK;
}

enum status feed_check_floor(const struct inventory *inventory,
                             const struct inventory_query *query,
                             struct inventory_answer *out)
{
    uint64_t floor = inventory->retention.ledger_floor;
    if (query->from.index >= floor) {
        return STATUS_OK;
    }
    out->next = (struct ledger_position){inventory->options.shard_id, floor, 0};
    return STATUS_RESUME_POINT_COMPACTED;
}

enum status read_feed(const struct inventory *inventory,
                      const struct inventory_query *query, struct arena *arena,
                      struct inventory_answer *out)
{
    struct feed feed = {.inventory = inventory,
                        .query = query,
                        .arena = arena,
                        .cutoff_ms = INT64_MIN,
                        .size = read_page_size(query)};
    enum status status;
    TRY(feed_check_floor(inventory, query, out));
    if (query->keep_ms > 0) {
        feed.cutoff_ms = inventory->log_ms - query->keep_ms;
    }
    /* Most pages are nearly empty, so the arena gets only what there is. */
    feed.movements = memory_alloc(feed.size * sizeof *feed.movements);
    status = ledger_walk(inventory, query->from.index, feed_visit, &feed);
    out->movements =
        arena_copy(arena, feed.movements, feed.count * sizeof *feed.movements);
    free(feed.movements);
    if (out->movements == NULL) {
        return STATUS_TOO_LARGE;
    }
    if (status == STATUS_RESUME_POINT_COMPACTED) {
        TRY(feed_oldest(inventory, query->from.index, feed.cutoff_ms, &out->next));
        return status;
    }
    if (status != STATUS_OK && status != STATUS_CANCELLED) {
        return status;
    }
    out->movement_count = feed.count;
    out->next = feed.next;
    return STATUS_OK;
}

/* --- Alerts ---------------------------------------------------------------------------- */

static bool feed_fell(wide before, wide after, int64_t threshold)
{
    return before > threshold && after <= threshold;
}

static uint32_t feed_level_alerts(const int64_t before[STOCK_BUCKET_COUNT],
                                  const int64_t after[STOCK_BUCKET_COUNT],
                                  const struct inventory_thresholds *thresholds)
{
    wide available_before = level_available(before);
    wide available_after = level_available(after);
    uint32_t alerts = 0;
    if (feed_fell(available_before, available_after, thresholds->low_stock)) {
        alerts |= 1u << INVENTORY_ALERT_LOW_STOCK;
    }
    if (thresholds->reorder_point > 0 &&
        feed_fell(available_before + before[STOCK_BUCKET_INCOMING],
                  available_after + after[STOCK_BUCKET_INCOMING],
                  thresholds->reorder_point)) {
        alerts |= 1u << INVENTORY_ALERT_REORDER_POINT;
    }
    if (available_before <= 0 && available_after > 0) {
        alerts |= 1u << INVENTORY_ALERT_BACK_IN_STOCK;
    }
    if (view_shortfall(before) == 0 && view_shortfall(after) > 0) {
        alerts |= 1u << INVENTORY_ALERT_SHORTFALL;
    }
    return alerts;
}

uint32_t inventory_alerts(const struct inventory_movement *movement,
                          const struct inventory_thresholds *thresholds)
{
    uint32_t alerts = feed_level_alerts(movement->before, movement->after, thresholds);
    if (movement->reason == STOCK_REASON_EXPIRE) {
        alerts |= 1u << INVENTORY_ALERT_HOLD_EXPIRED;
    }
    return alerts;
}

uint32_t inventory_alerts_to(const struct inventory_movement *movement,
                             const struct inventory_thresholds *thresholds)
{
    return movement->to.location_id.size > 0
               ? feed_level_alerts(movement->to.before, movement->to.after, thresholds)
               : 0;
}
