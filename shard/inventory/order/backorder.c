/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Backorders, first come first served. The units that a hold takes beyond a level's sound stock
 * join the level's queue, and cannot ship. Units that become free go to the head of the queue.
 *
 * A hold's home learns of the backorders of its remote lines from reports. A report has
 * absolute values and the SKU's movement sequence, so the newest wins; the part repeats it
 * until the home has confirmed that sequence.
 */
#include <stdlib.h>

#include "shard/inventory/inventory_private.h"

static bool backorder_less(const struct heap_node *a, const struct heap_node *b)
{
    return CONTAINER_OF(a, const struct backorder, queue)->sequence <
           CONTAINER_OF(b, const struct backorder, queue)->sequence;
}

struct level_orders *level_orders_get(struct level_row *level)
{
    if (level->orders == NULL) {
        level->orders = memory_zalloc(sizeof *level->orders);
        level->orders->level = level;
        heap_init(&level->orders->queue, backorder_less);
        list_init(&level->orders->refill);
    }
    return level->orders;
}

void level_orders_free(struct level_orders *orders)
{
    if (orders != NULL) {
        heap_close(&orders->queue);
        list_remove(&orders->refill);
        free(orders);
    }
}

wide level_uncommitted(const struct level_row *level)
{
    const int64_t *buckets = level->buckets;
    return (wide)buckets[STOCK_BUCKET_ON_HAND] - buckets[STOCK_BUCKET_DAMAGED] -
           buckets[STOCK_BUCKET_QUALITY_CONTROL] - buckets[STOCK_BUCKET_COMMITTED] +
           (level->orders != NULL ? level->orders->waiting_committed : 0);
}

/* Sound units on hand that no hold is counting on. */
static wide level_unpromised(const struct level_row *level)
{
    const struct level_orders *orders = level->orders;
    return level_uncommitted(level) - level->buckets[STOCK_BUCKET_HELD] +
           (orders != NULL ? orders->waiting - orders->waiting_committed : 0);
}

/* A shortage as units of a line that has `most`. */
static int64_t backorder_lacking(wide spare, int64_t most)
{
    return spare >= 0 ? 0 : -spare < most ? (int64_t)-spare : most;
}

static void backorder_set(struct line_stock *stock, int64_t units, bool committed)
{
    struct backorder *waiting = stock->waiting;
    struct level_orders *orders = waiting->level->orders;
    orders->waiting += (wide)units - waiting->units;
    orders->waiting_committed +=
        (wide)(committed ? units : 0) - (waiting->committed ? waiting->units : 0);
    waiting->units = units;
    waiting->committed = committed;
    if (units == 0) {
        heap_remove(&orders->queue, &waiting->queue);
        free(waiting);
        stock->waiting = NULL;
    }
}

void backorder_restore(const struct hold_moved *line, int64_t units, uint64_t sequence,
                       bool committed)
{
    struct backorder *waiting = memory_alloc(sizeof *waiting);
    *waiting = (struct backorder){.level = line->level,
                                  .hold = line->hold,
                                  .part = line->part,
                                  .sequence = sequence};
    heap_push(&level_orders_get(line->level)->queue, &waiting->queue);
    line->stock->waiting = waiting;
    backorder_set(line->stock, units, committed);
}

void backorder_drop(struct line_stock *stock)
{
    if (stock->waiting != NULL) {
        backorder_set(stock, 0, false);
    }
}

void backorder_changed(struct inventory *inventory, struct hold_row *hold,
                       struct part_row *part)
{
    if (part == NULL) {
        hold_dirty(inventory, hold);
        return;
    }
    part->unreported = part->sku->movement_sequence;
    state_changed(&inventory->dirty_parts, &part->dirty);
    hold_ask_plan(inventory, part);
}

/* How many of the line's units wait after the move. */
static int64_t backorder_after(const struct hold_moved *moved, enum stock_reason reason)
{
    int64_t units = backorder_units(moved->stock);
    if (reason == STOCK_REASON_HOLD) {
        return moved->allow_backorder
                   ? level_clip((wide)units +
                                backorder_lacking(level_unpromised(moved->level),
                                                  moved->quantity))
                   : units;
    }
    if (reason == STOCK_REASON_FULFIL) {
        return units < moved->left ? units : moved->left;
    }
    int64_t given_up = reason == STOCK_REASON_COMMIT ? moved->back : moved->quantity;
    return units > given_up ? units - given_up : 0; /* what waits is given up first */
}

void backorder_follow(struct inventory *inventory, const struct hold_moved *moved,
                      enum stock_reason reason)
{
    struct line_stock *stock = moved->stock;
    if (stock == NULL) {
        return;
    }
    int64_t before = backorder_units(stock), after = backorder_after(moved, reason);
    int64_t missing = stock->missing;
    if (before > 0) {
        backorder_set(stock, after,
                      stock->waiting->committed || reason == STOCK_REASON_COMMIT);
    } else if (after > 0) {
        backorder_restore(moved, after, moved->level->sku->movement_sequence, false);
    }
    if (reason == STOCK_REASON_COMMIT) {
        stock->missing = backorder_lacking(level_uncommitted(moved->level),
                                           moved->quantity - moved->back - after);
    }
    if (after != before || stock->missing != missing) {
        backorder_changed(inventory, moved->hold, moved->part);
    }
}

static struct line_stock *backorder_line(const struct backorder *waiting)
{
    for (uint32_t i = 0;; i++) {
        struct line_stock *stock = waiting->part != NULL ? &waiting->part->lines[i].stock
                                                         : &waiting->hold->lines[i].stock;
        if (stock->waiting == waiting) {
            return stock;
        }
    }
}

void backorder_fill(struct inventory *inventory)
{
    struct list *node;
    while ((node = list_pop(&inventory->refills)) != NULL) {
        struct level_orders *orders = LIST_ENTRY(node, struct level_orders, refill);
        wide spare;
        while (orders->queue.count > 0 && (spare = level_unpromised(orders->level)) > 0) {
            struct backorder *first =
                CONTAINER_OF(heap_peek(&orders->queue), struct backorder, queue);
            backorder_changed(inventory, first->hold, first->part);
            backorder_set(backorder_line(first),
                          spare < first->units ? first->units - (int64_t)spare : 0,
                          first->committed);
        }
    }
}

/* --- Between shards ---------------------------------------------------------------------- */

void backorder_report(const struct part_row *part, struct arena *arena,
                      struct inventory_hold_message *message)
{
    struct inventory_message_line *lines =
        arena_alloc(arena, (part->line_count + 1) * sizeof *lines);
    bool news = part->allow_backorder || part->unreported != 0;
    ASSERT(lines != NULL);
    for (uint32_t i = 0; i < part->line_count; i++) {
        const struct part_line *line = &part->lines[i];
        lines[i] =
            (struct inventory_message_line){.place = line->place,
                                            .location_id = line->level->location->node.id,
                                            .quantity = line->quantity,
                                            .backordered = backorder_units(&line->stock),
                                            .missing = line->stock.missing};
    }
    message->lines = lines;
    message->line_count = part->line_count;
    message->reported = news ? part->sku->movement_sequence : 0;
}

void backorder_hear(struct inventory *inventory, struct hold_row *hold,
                    const struct inventory_hold_message *message)
{
    struct hold_share *share = hold_home_share(hold, message->sku_hash);
    if (share == NULL || message->reported <= share->heard) {
        return;
    }
    share->heard = message->reported;
    for (uint32_t i = 0; i < message->line_count; i++) {
        const struct inventory_message_line *told = &message->lines[i];
        struct hold_line_row *line = hold_line_find(hold, told->place, told->location_id);
        if (line != NULL && line->remote) {
            line->backordered = told->backordered > 0 ? told->backordered : 0;
            line->stock.missing = told->missing > 0 ? told->missing : 0;
        }
    }
    hold_dirty(inventory, hold);
}
