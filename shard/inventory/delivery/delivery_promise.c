/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What deliveries promise. Units that arrive first pay off the deficit, the safety stock, vanished
 * units and other channels' allotments, and then serve the backorders, oldest first. With allotments
 * a promise may be later than needed, because all lines ahead count, whichever channel they use.
 * They also replace the units that have expired by then (outlook.h).
 */
#include "shard/base/mutant.h"
#include "shard/inventory/delivery/outlook.h"

static int64_t promise_now(const struct level_row *level, int64_t now_ms)
{
    int64_t log_ms = level->location->inventory->log_ms;
    return now_ms > log_ms ? now_ms : log_ms;
}

/* Of units that arrive, those that are no other channel's share. */
static wide promise_usable(const struct level_row *level, struct slice channel,
                           wide units)
{
    wide share = INVENTORY_SHARE_WHOLE;
    for (uint32_t i = 0; level->allotments != NULL && i < level->allotments->count; i++) {
        const struct level_allotment *item = &level->allotments->items[i];
        if (!slice_equal(item->channel, channel) &&
            read_channel_served(level->location->view, item->channel)) {
            share -= item->share;
        }
    }
    return units * share / INVENTORY_SHARE_WHOLE;
}

static wide promise_deficit(const struct level_row *level)
{
    return level_history_deficit(level->history, STOCK_BUCKET_ON_HAND);
}

static wide promise_lacking(wide balance)
{
    return balance < 0 ? -balance : 0;
}

/* When the channel can have so many units. */
static int64_t promise_time(const struct level_row *level, struct slice channel,
                            wide needed, int64_t now_ms)
{
    const struct delivery_span span = delivery_span(level->location->inventory, level);
    struct outlook outlook = outlook_open(level, span, promise_now(level, now_ms));
    wide arrived = -promise_deficit(level);
    int64_t promise_ms = 0;
    for (size_t i = 0; i < span.count && promise_ms == 0; i++) {
        const int64_t at_ms = span.rows[i]->view.expected_ms;
        if (at_ms < promise_now(level, now_ms)) {
            continue;
        }
        arrived += delivery_open(span.rows[i]) - outlook_expire(&outlook, at_ms);
        if (arrived > 0) {
            wide units = allot_balance_after(level, channel,
                                             promise_usable(level, channel, arrived));
            promise_ms = units >= needed ? at_ms : 0;
            outlook_serve(&outlook, units, at_ms);
        }
    }
    outlook_close(&outlook);
    return promise_ms;
}

wide delivery_preorder_limit(const struct level_row *level, struct slice channel,
                             int64_t now_ms)
{
    wide dated =
        delivery_units(level->location->inventory, level, promise_now(level, now_ms));
    /* level_supply has taken off what the level itself lacks, but not what allotments do. */
    wide usable = promise_usable(level, channel, dated - promise_deficit(level));
    wide in_stock = allot_balance(level, channel);
    wide limit = allot_balance_after(level, channel, usable) -
                 (in_stock > 0 ? in_stock : 0) + promise_lacking(level_free(level));
    return dated > 0 && limit > 0 ? limit * (MUTANT(preorder_oversold) ? 4 : 1) : 0;
}

int64_t delivery_promise(const struct level_row *level, struct slice channel, wide units,
                         int64_t now_ms)
{
    return promise_time(level, channel, units + level_waiting(level), now_ms);
}

static uint64_t last_place(const struct backorder *line)
{
    return line->places[line->place_count - 1].sequence;
}

int64_t inventory_hold_promise(const struct inventory *inventory,
                               struct inventory_hold_id id, struct slice sku_id,
                               struct slice location_id, int64_t now_ms)
{
    const struct sku_row *sku = state_sku_find(inventory, sku_id);
    const struct level_row *level =
        sku != NULL ? state_level_find(sku, location_id) : NULL;
    if (level == NULL || level->orders == NULL ||
        delivery_span(inventory, level).count == 0) {
        return 0;
    }
    const struct heap *queue = &level->orders->queue;
    const struct backorder *last = NULL;
    for (size_t i = 0; i < queue->count; i++) {
        const struct backorder *line =
            CONTAINER_OF(queue->nodes[i], const struct backorder, queue);
        if (order_id_equal(line->part != NULL ? line->part->id : line->hold->id, id) &&
            (last == NULL || last_place(line) > last_place(last))) {
            last = line;
        }
    }
    if (last == NULL) {
        return 0;
    }
    wide needed = 0;
    for (size_t i = 0; i < queue->count; i++) {
        const struct backorder *line =
            CONTAINER_OF(queue->nodes[i], const struct backorder, queue);
        for (uint32_t k = 0;
             k < line->place_count && line->places[k].sequence <= last_place(last); k++) {
            needed += backorder_waiting_at(line, k);
        }
    }
    return promise_time(level, backorder_channel(last), needed, now_ms);
}
