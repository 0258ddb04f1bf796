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

/* A level's deliveries as they arrive. Both the dates and the limit of preorders come from it. */
struct arrivals {
    const struct level_row *level;
    struct slice channel;
    struct delivery_span due; /* not overdue, and still to come */
    struct outlook outlook;
    int64_t now_ms; /* a delivery of earlier today arrives no sooner; 0 below level 4 */
    int64_t at_ms;
    wide expired;
    wide gained; /* what has arrived, less the deficit and what has expired */
};

static struct arrivals arrivals_open(const struct level_row *level, struct slice channel,
                                     int64_t now_ms, const struct delivery_part *part)
{
    const bool level_4 = state_level_4(level->location->inventory);
    struct arrivals arrivals = {
        .level = level,
        .channel = channel,
        .due = delivery_span(level->location->inventory, level),
        .now_ms = level_4 ? promise_now(level, now_ms) : 0,
        .at_ms = delivery_due_from_ms(promise_now(level, now_ms), level_4),
        .gained = -promise_deficit(level)};
    while (arrivals.due.count > 0 &&
           arrivals.due.rows[0]->view.expected_ms < arrivals.at_ms) {
        arrivals.due =
            (struct delivery_span){arrivals.due.rows + 1, arrivals.due.count - 1};
    }
    if (arrivals.due.count > 0 || part != NULL) {
        arrivals.outlook = outlook_open(level, arrivals.due, arrivals.at_ms, part);
    }
    return arrivals;
}

/* What the channel's waiting and new lines can have had by now. */
static wide arrivals_balance(const struct arrivals *arrivals)
{
    return allot_balance_after(
        arrivals->level, arrivals->channel,
        promise_usable(arrivals->level, arrivals->channel, arrivals->gained));
}

static void arrivals_wait(struct arrivals *arrivals, int64_t until_ms)
{
    wide expired =
        outlook_expire(&arrivals->outlook, until_ms,
                       until_ms > arrivals->now_ms ? until_ms : arrivals->now_ms);
    arrivals->at_ms = until_ms;
    arrivals->expired += expired;
    arrivals->gained -= expired;
}

/* Receives the deliveries of the next time. False: none is due by `until_ms`. */
static bool arrivals_next(struct arrivals *arrivals, int64_t until_ms)
{
    struct delivery_span *due = &arrivals->due;
    if (due->count == 0 || due->rows[0]->view.expected_ms > until_ms) {
        return false;
    }
    arrivals_wait(arrivals, due->rows[0]->view.expected_ms);
    for (; due->count > 0 && due->rows[0]->view.expected_ms == arrivals->at_ms;
         due->rows++, due->count--) {
        arrivals->gained += delivery_open(due->rows[0]);
    }
    if (arrivals->gained > 0) {
        outlook_serve(&arrivals->outlook, arrivals_balance(arrivals), arrivals->at_ms);
    }
    return true;
}

/* When the channel can have so many units. */
static int64_t promise_time(const struct level_row *level, struct slice channel,
                            wide needed, int64_t now_ms)
{
    struct arrivals arrivals = arrivals_open(level, channel, now_ms, NULL);
    bool covered = false;
    while (!covered && arrivals_next(&arrivals, INT64_MAX)) {
        covered = arrivals.gained > 0 && arrivals_balance(&arrivals) >= needed;
    }
    outlook_close(&arrivals.outlook);
    return covered ? arrivals.at_ms : 0;
}

/* Later lines that have shipped meanwhile are ahead of the part. One that has its units can also use the
 * safety stock. */
static bool part_covered(const struct arrivals *arrivals,
                         const struct delivery_part *part, wide needed)
{
    wide served = arrivals->outlook.served;
    return part->ready > 0
               ? arrivals->expired == 0 ||
                     level_unpromised(arrivals->level) + arrivals->gained >= served
               : arrivals_balance(arrivals) >= (needed > served ? needed : served);
}

/* The same from the part's time on. */
static int64_t part_time(const struct level_row *level, struct slice channel, wide needed,
                         int64_t now_ms, const struct delivery_part *part)
{
    struct arrivals arrivals = arrivals_open(level, channel, now_ms, part);
    while (arrivals_next(&arrivals, part->not_before_ms)) {
    }
    arrivals_wait(&arrivals, part->not_before_ms);
    bool covered = part_covered(&arrivals, part, needed);
    while (!covered && arrivals_next(&arrivals, INT64_MAX)) {
        covered = part_covered(&arrivals, part, needed);
    }
    outlook_close(&arrivals.outlook);
    return covered ? arrivals.at_ms : 0;
}

wide delivery_preorder_limit(const struct level_row *level, struct slice channel,
                             int64_t now_ms)
{
    struct arrivals arrivals = arrivals_open(level, channel, now_ms, NULL);
    wide in_stock = allot_balance(level, channel), most = 0;
    while (arrivals_next(&arrivals, INT64_MAX)) {
        /* level_supply has taken off what the level itself lacks, but not what allotments do. */
        wide limit = arrivals_balance(&arrivals) - (in_stock > 0 ? in_stock : 0) +
                     promise_lacking(level_free(level));
        most = limit > most ? limit : most;
    }
    outlook_close(&arrivals.outlook);
    return most * (MUTANT(preorder_oversold) ? 4 : 1);
}

int64_t delivery_promise(const struct level_row *level, struct slice channel, wide units,
                         int64_t now_ms)
{
    return promise_time(level, channel, units + level_waiting(level), now_ms);
}

int64_t delivery_promise_from(const struct level_row *level, struct slice channel,
                              wide units, int64_t now_ms, int64_t not_before_ms)
{
    /* Other channels' backorders are not ahead of a line that is in stock. */
    wide ahead = allot_available(level, channel) >= units ? 0 : level_waiting(level);
    return part_time(level, channel, units + ahead, now_ms,
                     &(struct delivery_part){.not_before_ms = not_before_ms});
}

static uint64_t last_place(const struct backorder *line)
{
    return line->places[line->place_count - 1].sequence;
}

/* The hold's last line in the queue, and the units that wait up to it. NULL: it does not wait. */
static const struct backorder *promise_place(const struct level_row *level,
                                             struct inventory_hold_id id,
                                             wide *out_needed)
{
    const struct backorder *last = NULL;
    if (level->orders == NULL) {
        return NULL;
    }
    const struct heap *queue = &level->orders->queue;
    for (size_t i = 0; i < queue->count; i++) {
        const struct backorder *line =
            CONTAINER_OF(queue->nodes[i], const struct backorder, queue);
        if (order_id_equal(outlook_hold_of(line), id) &&
            (last == NULL || last_place(line) > last_place(last))) {
            last = line;
        }
    }
    *out_needed = 0;
    for (size_t i = 0; last != NULL && i < queue->count; i++) {
        const struct backorder *line =
            CONTAINER_OF(queue->nodes[i], const struct backorder, queue);
        for (uint32_t k = 0;
             k < line->place_count && line->places[k].sequence <= last_place(last); k++) {
            *out_needed += backorder_waiting_at(line, k);
        }
    }
    return last;
}

static const struct level_row *promise_level(const struct inventory *inventory,
                                             struct slice sku_id,
                                             struct slice location_id)
{
    const struct sku_row *sku = state_sku_find(inventory, sku_id);
    return sku != NULL ? state_level_find(sku, location_id) : NULL;
}

int64_t inventory_hold_promise(const struct inventory *inventory,
                               struct inventory_hold_id id, struct slice sku_id,
                               struct slice location_id, int64_t now_ms)
{
    const struct level_row *level = promise_level(inventory, sku_id, location_id);
    wide needed = 0;
    const struct backorder *last =
        level != NULL && delivery_span(inventory, level).count > 0
            ? promise_place(level, id, &needed)
            : NULL;
    return last != NULL ? promise_time(level, backorder_channel(last), needed, now_ms)
                        : 0;
}

int64_t inventory_part_promise(const struct inventory *inventory,
                               const struct delivery_part *part, int64_t now_ms)
{
    const struct level_row *level =
        promise_level(inventory, part->sku_id, part->location_id);
    wide needed = 0;
    if (level != NULL && part->ready > 0) {
        return part_time(level, slice_of(NULL, 0), 0, now_ms, part);
    }
    const struct backorder *last =
        level != NULL ? promise_place(level, part->hold_id, &needed) : NULL;
    return last != NULL ? part_time(level, backorder_channel(last), needed, now_ms, part)
                        : 0;
}
