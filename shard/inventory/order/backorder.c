/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Backorders, first come first served. The units that a hold takes beyond what it may have of
 * a level's stock join the level's queue, and cannot ship. backorder_queue.c serves the queue.
 *
 * A hold's home learns of the backorders of its remote lines from reports. A report has
 * absolute values and a rising number, so the newest wins; the part repeats it until the home
 * has confirmed that number. It is the SKU's movement sequence or, from feature level 3 on, derived
 * from the log index, because a change of allotments serves the queue without a movement.
 */
#include <stdlib.h>

#include "shard/inventory/inventory_private.h"

enum {
    REPORT_INDEX_SHIFT = 20, /* keeps the number above every movement sequence */
};

static bool backorder_less(const struct heap_node *a, const struct heap_node *b)
{
    return CONTAINER_OF(a, const struct backorder, queue)->next.sequence <
           CONTAINER_OF(b, const struct backorder, queue)->next.sequence;
}

static bool backorder_newer(const struct heap_node *a, const struct heap_node *b)
{
    return CONTAINER_OF(a, const struct backorder, served)->last_served.sequence >
           CONTAINER_OF(b, const struct backorder, served)->last_served.sequence;
}

struct level_orders *level_orders_get(struct level_row *level)
{
    if (level->orders == NULL) {
        level->orders = memory_zalloc(sizeof *level->orders);
        level->orders->level = level;
        heap_init(&level->orders->queue, backorder_less);
        heap_init(&level->orders->served, backorder_newer);
        list_init(&level->orders->refill);
    }
    return level->orders;
}

void level_orders_free(struct level_orders *orders)
{
    if (orders != NULL) {
        heap_close(&orders->queue);
        heap_close(&orders->served);
        list_remove(&orders->refill);
        free(orders->vacated);
        free(orders);
    }
}

wide level_uncommitted(const struct level_row *level)
{
    return level_sound(level->buckets) - level->buckets[STOCK_BUCKET_COMMITTED] +
           (level->orders != NULL ? level->orders->waiting_committed : 0);
}

wide level_waiting(const struct level_row *level)
{
    return level->orders != NULL ? level->orders->waiting - level->orders->lent_waiting
                                 : 0;
}

wide level_free(const struct level_row *level)
{
    return level_available(level->buckets) + level_waiting(level);
}

wide level_unpromised(const struct level_row *level)
{
    return level_free(level) + level->buckets[STOCK_BUCKET_SAFETY_STOCK];
}

/* A shortage as units of a line that has `most`. */
static int64_t backorder_lacking(wide spare, int64_t most)
{
    return spare >= 0 ? 0 : -spare < most ? (int64_t)-spare : most;
}

struct slice backorder_channel(const struct backorder *waiting)
{
    return waiting->part != NULL ? waiting->part->channel : waiting->hold->channel;
}

void backorder_set(struct backorder *waiting, int64_t units, bool committed)
{
    struct level_orders *orders = waiting->level->orders;
    orders->waiting += (wide)units - waiting->units;
    orders->waiting_committed +=
        (wide)(committed ? units : 0) - (waiting->committed ? waiting->units : 0);
    const int64_t counted = waiting->allotted ? waiting->units : 0;
    waiting->allotted = !backorder_is_displaced(waiting);
    allot_wait(waiting->level, backorder_channel(waiting),
               (wide)(waiting->allotted ? units : 0) - counted);
    waiting->units = units;
    waiting->committed = committed;
    heap_remove(&orders->queue, &waiting->queue);
    heap_remove(&orders->served, &waiting->served);
    backorder_locate(waiting);
    if (units > 0) {
        heap_push(&orders->queue, &waiting->queue);
    }
    heap_push(&orders->served, &waiting->served);
}

void backorder_restore(const struct hold_moved *line, int64_t units,
                       const struct backorder_places *places, bool committed)
{
    size_t bytes = places->count * sizeof places->at[0];
    struct backorder *waiting = memory_alloc(sizeof *waiting + bytes);
    *waiting = (struct backorder){.level = line->level,
                                  .hold = line->hold,
                                  .part = line->part,
                                  .place_count = places->count};
    memcpy(waiting->places, places->at, bytes);
    (void)level_orders_get(line->level);
    line->stock->waiting = waiting;
    backorder_set(waiting, units, committed);
}

static void backorder_append(const struct hold_moved *line, int64_t units, bool committed)
{
    const struct backorder_places last = {
        .count = 1, .at[0].sequence = line->level->sku->movement_sequence};
    backorder_restore(line, units, &last, committed);
}

void backorder_drop(struct line_stock *stock)
{
    struct backorder *waiting = stock->waiting;
    if (waiting != NULL) {
        backorder_set(waiting, 0, false);
        heap_remove(&waiting->level->orders->served, &waiting->served);
        free(waiting);
        stock->waiting = NULL;
    }
}

void backorder_changed(struct inventory *inventory, struct hold_row *hold,
                       struct part_row *part)
{
    if (part == NULL) {
        hold_dirty(inventory, hold);
        return;
    }
    part->unreported = state_level_3(inventory)
                           ? inventory->apply.position.index << REPORT_INDEX_SHIFT
                           : part->sku->movement_sequence;
    state_changed(&inventory->dirty_parts, &part->dirty);
    hold_ask_plan(inventory, part);
}

/* How many of the units that were just held have to wait. */
static int64_t backorder_beyond(const struct hold_moved *moved)
{
    struct level_row *level = moved->level;
    int64_t absent = backorder_lacking(level_unpromised(level), moved->quantity);
    if (!level_rules_3(level) || (moved->fact && level_waiting(level) == 0)) {
        return absent;
    }
    int64_t beyond =
        backorder_lacking(allot_balance(level, moved->channel), moved->quantity);
    /* A cart keeps the units that it had, even if they have been set aside since. */
    int64_t had = level->orders != NULL
                      ? backorder_lacking(-level->orders->vacated_units, moved->quantity)
                      : 0;
    if (had > 0) {
        level->orders->vacated_units -= had;
        beyond = beyond < moved->quantity - had ? beyond : moved->quantity - had;
    }
    return beyond > absent ? beyond : absent;
}

static void backorder_join(const struct hold_moved *moved)
{
    struct line_stock *stock = moved->stock;
    int64_t units = level_clip((wide)backorder_units(stock) + backorder_beyond(moved));
    bool committed = stock->waiting != NULL && stock->waiting->committed;
    struct backorder_places places;
    if (units == 0 && moved->level->orders == NULL) {
        return;
    }
    bool inherits = backorder_places_join(moved, &places);
    if (units > 0 || inherits || stock->waiting != NULL) {
        backorder_drop(stock);
        backorder_restore(moved, units, &places, committed);
    }
}

void backorder_unshipped(struct inventory *inventory, const struct hold_moved *line)
{
    int64_t units = backorder_lacking(level_unpromised(line->level), line->quantity);
    if (units > 0) {
        backorder_append(line, units, true);
        backorder_level_changed(inventory, line->level, 0);
        backorder_changed(inventory, line->hold, line->part);
    }
}

void backorder_yield(struct inventory *inventory, const struct hold_moved *line)
{
    int64_t units = backorder_units(line->stock);
    if (units < line->quantity && level_waiting(line->level) > units) {
        backorder_drop(line->stock);
        backorder_append(line, line->quantity, false);
        backorder_level_changed(inventory, line->level, 0);
        backorder_changed(inventory, line->hold, line->part);
    }
}

/* Only a hold that replaces this one takes units before the queue is served again. */
static void backorder_vacate(struct inventory *inventory, const struct hold_moved *moved)
{
    struct level_orders *orders = level_orders_get(moved->level);
    orders->vacated_units += moved->quantity - backorder_units(moved->stock);
    backorder_places_vacate(orders, moved);
    state_changed(&inventory->refills, &orders->refill);
}

/* What waits is given up first, and shipped last. */
static void backorder_reduce(const struct hold_moved *moved, enum stock_reason reason)
{
    struct backorder *waiting = moved->stock->waiting;
    bool commits = reason == STOCK_REASON_COMMIT;
    int64_t given_up = commits ? moved->back : moved->quantity;
    int64_t units = waiting->units > given_up ? waiting->units - given_up : 0;
    if (reason == STOCK_REASON_FULFIL) {
        units = waiting->units < moved->left ? waiting->units : moved->left;
        backorder_places_limit(waiting, moved->left);
    } else {
        backorder_places_give_up(waiting, given_up);
    }
    if (units == 0 && (!level_rules_3(moved->level) || backorder_is_displaced(waiting) ||
                       (!commits && moved->left == 0))) {
        backorder_drop(moved->stock);
    } else {
        backorder_set(waiting, units, waiting->committed || commits);
    }
}

void backorder_follow(struct inventory *inventory, const struct hold_moved *moved,
                      enum stock_reason reason)
{
    struct line_stock *stock = moved->stock;
    if (stock == NULL) {
        return;
    }
    int64_t before = backorder_units(stock), missing = stock->missing;
    const bool displaced = before > 0 && backorder_is_displaced(stock->waiting);
    if (reason == STOCK_REASON_RELEASE && moved->allow_backorder &&
        state_level_3(inventory)) {
        backorder_vacate(inventory, moved);
    }
    if (reason == STOCK_REASON_HOLD && moved->allow_backorder) {
        backorder_join(moved);
    } else if (reason != STOCK_REASON_HOLD && stock->waiting != NULL) {
        backorder_reduce(moved, reason);
    }
    int64_t after = backorder_units(stock);
    if (after != before && state_level_3(inventory)) {
        if (displaced && reason == STOCK_REASON_FULFIL) {
            moved->level->orders->sold += before - after;
            state_changed(&inventory->refills, &moved->level->orders->refill);
        }
        /* A dated shipment of backordered units has taken those of other lines. */
        backorder_level_changed(inventory, moved->level,
                                reason == STOCK_REASON_FULFIL ? before - after : 0);
    }
    if (reason == STOCK_REASON_COMMIT) {
        stock->missing = backorder_lacking(level_uncommitted(moved->level),
                                           moved->quantity - moved->back - after);
    }
    if (after != before || stock->missing != missing) {
        backorder_changed(inventory, moved->hold, moved->part);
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
    if (part->unreported > message->reported) {
        message->reported = part->unreported;
    }
}

void backorder_hear(struct inventory *inventory, struct hold_row *hold,
                    const struct inventory_hold_message *message)
{
    struct hold_share *share = hold_home_share(hold, message->sku_hash);
    if (share == NULL || message->reported <= share->heard) {
        return;
    }
    bool changed = false;
    share->heard = message->reported;
    for (uint32_t i = 0; i < message->line_count; i++) {
        const struct inventory_message_line *told = &message->lines[i];
        struct hold_line_row *line = hold_line_find(hold, told->place, told->location_id);
        if (line != NULL && line->remote) {
            struct inventory_hold_line before, after;
            hold_line_count(hold, line, &before);
            line->backordered = told->backordered > 0 ? told->backordered : 0;
            hold_line_count(hold, line, &after);
            changed = changed || before.backordered != after.backordered;
            line->stock.missing = told->missing > 0 ? told->missing : 0;
        }
    }
    if (changed) {
        backorder_announce(inventory, hold);
    }
    hold_dirty(inventory, hold);
}
