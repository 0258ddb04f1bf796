/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Serves the backorders of the levels that a command has changed. Free units go to the oldest line
 * that may have them. From feature level 3 on, units that vanish come from the newest.
 */
#include <stdlib.h>

#include "shard/base/mutant.h"
#include "shard/inventory/inventory_private.h"

void backorder_level_changed(struct inventory *inventory, struct level_row *level,
                             wide lost)
{
    struct level_orders *orders = level->orders;
    /* Not `served` alone: lines that wait in full leave it lazily, and are back after a restart. */
    bool has_lines = orders->served.count > 0 ||
                     (orders->queue.count > 0 && !MUTANT(backorder_loss_missed));
    if (lost > 0 && has_lines && state_level_3(inventory) &&
        !MUTANT(backorder_stays_served)) {
        orders->lost += lost;
    }
    if ((orders->waiting > 0 && !MUTANT(backorder_unserved)) || orders->lost > 0) {
        state_changed(&inventory->refills, &orders->refill);
    }
}

static void queue_charge(struct inventory *inventory, struct level_row *level)
{
    if (state_level_3(inventory) && allot_charge_waiting(level)) {
        state_changed(&inventory->dirty_levels, &level->dirty);
    }
}

void backorder_allotments_changed(struct inventory *inventory, struct level_row *level)
{
    const struct level_orders *orders = level->orders;
    for (size_t i = 0; orders != NULL && i < orders->queue.count; i++) {
        const struct backorder *waiting =
            CONTAINER_OF(orders->queue.nodes[i], const struct backorder, queue);
        allot_wait(level, backorder_channel(waiting),
                   waiting->allotted ? waiting->units : 0);
    }
    if (orders != NULL) {
        queue_charge(inventory, level);
        backorder_level_changed(inventory, level, 0);
    }
}

void backorder_channels_changed(struct inventory *inventory,
                                const struct location_row *location)
{
    for (const struct table_node *node = table_next(&inventory->skus, NULL); node != NULL;
         node = table_next(&inventory->skus, node)) {
        struct level_row *level = state_level_find(
            CONTAINER_OF(node, const struct sku_row, node), location->node.id);
        if (level != NULL && level->orders != NULL && level->allotments != NULL) {
            backorder_level_changed(inventory, level, 0);
        }
    }
}

void backorder_announce(struct inventory *inventory, const struct hold_row *hold)
{
    if (state_level_3(inventory) &&
        (hold->state == HOLD_STATE_HELD || hold->state == HOLD_STATE_COMMITTED)) {
        hold_tell(inventory, hold, HOLD_EVENT_BACKORDER_CHANGED);
    }
}

static uint32_t queue_line_index(const struct backorder *waiting)
{
    const struct part_row *part = waiting->part;
    uint32_t i = 0;
    while (
        (part != NULL ? part->lines[i].stock : waiting->hold->lines[i].stock).waiting !=
        waiting) {
        i++;
    }
    return i;
}

/* Lines share a place when they inherit it from one line of a replaced cart. Their order in the heap
 * depends on the replica's history, so it must not decide. */
static bool queue_line_before(const struct backorder *a, const struct backorder *b)
{
    uint64_t x = a->part != NULL ? a->part->id.unique : a->hold->id.unique;
    uint64_t y = b->part != NULL ? b->part->id.unique : b->hold->id.unique;
    return !MUTANT(backorder_ties_unordered) &&
           (x != y ? x < y : queue_line_index(a) < queue_line_index(b));
}

static bool queue_tie(const struct heap_node *a, const struct heap_node *b)
{
    return queue_line_before(CONTAINER_OF(a, const struct backorder, queue),
                             CONTAINER_OF(b, const struct backorder, queue));
}

static bool served_tie(const struct heap_node *a, const struct heap_node *b)
{
    return queue_line_before(CONTAINER_OF(b, const struct backorder, served),
                             CONTAINER_OF(a, const struct backorder, served));
}

/* Its line, as a move of the units that the line has taken. */
static struct hold_moved queue_line(const struct backorder *waiting)
{
    struct part_row *part = waiting->part;
    uint32_t i = queue_line_index(waiting);
    return part != NULL
               ? part_line_moved(part, i, part_line_taken(part, i))
               : hold_line_moved(waiting->hold, i, hold_line_taken(waiting->hold, i));
}

int64_t backorder_line_units(const struct backorder *waiting)
{
    return queue_line(waiting).quantity;
}

static void queue_change(struct inventory *inventory, struct backorder *waiting,
                         int64_t units)
{
    const struct hold_moved line = queue_line(waiting);
    if (units == 0 && (!state_level_3(inventory) || backorder_is_displaced(waiting))) {
        backorder_drop(line.stock);
    } else {
        backorder_set(waiting, units, waiting->committed);
    }
    backorder_changed(inventory, line.hold, line.part);
    if (line.part == NULL) {
        backorder_announce(inventory, line.hold);
    }
}

/* Lines that are passed over because of their channel, until the level is done. */
struct passed {
    struct heap_node **nodes;
    size_t count;
    size_t capacity;
};

static void passed_add(struct passed *passed, struct heap *heap, struct heap_node *node)
{
    heap_remove(heap, node);
    memory_reserve((void **)&passed->nodes, &passed->capacity, passed->count + 1,
                   sizeof(void *));
    passed->nodes[passed->count++] = node;
}

static void passed_return(struct passed *passed, struct heap *heap)
{
    for (size_t i = 0; i < passed->count; i++) {
        heap_push(heap, passed->nodes[i]);
    }
    free(passed->nodes);
}

static void queue_take_back(struct inventory *inventory, struct level_orders *orders)
{
    const struct level_row *level = orders->level;
    struct passed passed = {0};
    while (orders->lost > 0 && orders->served.count > 0 &&
           allot_balance(level, slice_of(NULL, 0)) < 0) {
        struct backorder *newest = CONTAINER_OF(
            heap_peek_tied(&orders->served, served_tie), struct backorder, served);
        wide ready = queue_line(newest).quantity - newest->units;
        wide taken = -allot_balance(level, backorder_channel(newest));
        taken = taken < orders->lost ? taken : orders->lost;
        taken = taken < ready ? taken : ready;
        taken = taken < newest->last_served.units ? taken : newest->last_served.units;
        if (ready <= 0 && newest->units > 0) {
            heap_remove(&orders->served, &newest->served);
        } else if (taken <= 0) {
            passed_add(&passed, &orders->served, &newest->served);
        } else {
            orders->lost -= taken;
            queue_change(inventory, newest, newest->units + (int64_t)taken);
        }
    }
    passed_return(&passed, &orders->served);
}

/* The committed lines of a level that have units, each with the time of its order. */
struct firm_line {
    struct hold_moved line;
    int64_t create_ms;
    uint32_t index;
};

static void firm_add(struct buffer *lines, struct firm_line firm)
{
    if (firm.line.quantity > backorder_units(firm.line.stock)) {
        buffer_append(lines, &firm, sizeof firm);
    }
}

static int firm_newest_first(const void *left, const void *right)
{
    const struct firm_line *a = left, *b = right;
    if (a->create_ms != b->create_ms) {
        return a->create_ms > b->create_ms ? -1 : 1;
    }
    if (a->line.id.unique != b->line.id.unique) {
        return a->line.id.unique > b->line.id.unique ? -1 : 1;
    }
    return a->index > b->index ? -1 : 1;
}

/* This is rare, so it reads the shard's holds instead of keeping an index that every checkout would pay for. */
static void firm_gather(const struct inventory *inventory, const struct level_row *level,
                        struct buffer *out)
{
    for (struct map_node *node = NULL;
         level->sku->hold_refs > 0 &&
         (node = map_next(&inventory->holds, node)) != NULL;) {
        struct hold_row *hold = CONTAINER_OF(node, struct hold_row, node);
        for (uint32_t i = 0; hold->state == HOLD_STATE_COMMITTED && i < hold->line_count;
             i++) {
            if (hold->lines[i].level == level) {
                firm_add(out, (struct firm_line){
                                  hold_line_moved(hold, i, hold_line_taken(hold, i)),
                                  hold->create_ms, i});
            }
        }
    }
    for (struct map_node *node = NULL;
         (node = map_next(&inventory->parts, node)) != NULL;) {
        struct part_row *part = CONTAINER_OF(node, struct part_row, node);
        for (uint32_t i = 0;
             part->sku == level->sku && part->state == HOLD_STATE_COMMITTED &&
             !part->fulfilled && i < part->line_count;
             i++) {
            if (part->lines[i].level == level) {
                firm_add(out, (struct firm_line){
                                  part_line_moved(part, i, part_line_taken(part, i)),
                                  part->create_ms, i});
            }
        }
    }
}

/* A till cannot be refused. The newest orders lose the units that it has sold, and wait ahead of other backorders. */
static void queue_take_sold(struct inventory *inventory, struct level_orders *orders)
{
    const struct backorder_places first = {.count = 1, .at = {{.sequence = 0}}};
    const wide short_by = -level_uncommitted(orders->level);
    wide lacking = orders->sold < short_by ? orders->sold : short_by;
    struct buffer found = {0};
    orders->sold = 0;
    if (lacking > 0) {
        firm_gather(inventory, orders->level, &found);
    }
    struct firm_line *lines = (void *)found.data;
    const size_t count = found.size / sizeof *lines;
    if (count > 1) {
        qsort(lines, count, sizeof *lines, firm_newest_first);
    }
    for (size_t i = 0; i < count && lacking > 0; i++) {
        const struct hold_moved *line = &lines[i].line;
        const int64_t waiting = backorder_units(line->stock);
        const int64_t units = lacking < line->quantity - waiting
                                  ? (int64_t)lacking
                                  : line->quantity - waiting;
        if (line->stock->waiting == NULL) {
            backorder_restore(line, 0, &first, true);
        }
        queue_change(inventory, line->stock->waiting, waiting + units);
        lacking -= units;
    }
    buffer_close(&found);
}

static void queue_serve_displaced(struct inventory *inventory,
                                  struct level_orders *orders)
{
    while (orders->queue.count > 0 && level_uncommitted(orders->level) > 0) {
        struct backorder *first = CONTAINER_OF(heap_peek_tied(&orders->queue, queue_tie),
                                               struct backorder, queue);
        const wide spare = level_uncommitted(orders->level);
        if (!backorder_is_displaced(first)) {
            return;
        }
        queue_change(inventory, first,
                     spare < first->units ? first->units - (int64_t)spare : 0);
    }
}

static void queue_serve(struct inventory *inventory, struct level_orders *orders)
{
    const struct level_row *level = orders->level;
    bool by_channel = state_level_3(inventory) && !MUTANT(backorder_takes_allotted);
    struct passed passed = {0};
    while (orders->queue.count > 0 &&
           (by_channel ? allot_any_spare(level) : level_unpromised(level) > 0)) {
        struct backorder *first = CONTAINER_OF(heap_peek_tied(&orders->queue, queue_tie),
                                               struct backorder, queue);
        wide spare = by_channel ? allot_balance(level, backorder_channel(first))
                                : level_unpromised(level);
        if (spare <= 0) {
            passed_add(&passed, &orders->queue, &first->queue);
        } else {
            int64_t served =
                spare < first->next.units ? (int64_t)spare : first->next.units;
            queue_change(inventory, first, first->units - served);
        }
    }
    passed_return(&passed, &orders->queue);
}

void backorder_fill(struct inventory *inventory)
{
    struct list *node;
    while ((node = list_pop(&inventory->refills)) != NULL) {
        struct level_orders *orders = LIST_ENTRY(node, struct level_orders, refill);
        queue_take_back(inventory, orders);
        queue_take_sold(inventory, orders);
        queue_serve_displaced(inventory, orders);
        queue_charge(inventory, orders->level);
        queue_serve(inventory, orders);
        orders->lost = orders->vacated_units = 0;
        free(orders->vacated);
        orders->vacated = NULL;
        orders->vacated_count = orders->vacated_capacity = 0;
    }
}
