/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Backorders are served first come, first served, and lines are placed as they were asked for.
 *
 * The queue of each level is rebuilt from the ledger alone: what a hold takes beyond the sound
 * stock waits, units that become free go to the oldest waiting hold, and a hold gives up its
 * waiting units first. No waiting unit may ship, and only a hold that allowed it may wait. The
 * pieces of a line add up to it. A SKU that is granted at no location is untracked: it has no
 * movements, and is never short.
 */
#include <stdlib.h>

#include "shard/base/memory.h"
#include "tests/sim/check/check_private.h"

enum {
    REASON_HOLD = 10,
    REASON_FULFIL = 14,
};

struct backorder_wait {
    struct history_hold_id hold;
    int64_t open, waiting;
};

struct backorder_queue {
    struct backorder_wait *waits; /* oldest first */
    size_t count, capacity;
};

struct check_backorders {
    struct check_report *report;
    struct backorder_queue queues[CHECK_SKUS_MAX][CHECK_LOCATIONS_MAX];
    struct check_facts strict; /* ids of holds that allow no backorder */
    bool untracked[CHECK_SKUS_MAX];
};

struct check_backorders *check_backorders_new(struct check_report *report)
{
    struct check_backorders *backorders = memory_zalloc(sizeof *backorders);
    backorders->report = report;
    check_facts_init(&backorders->strict, sizeof(bool), CHECK_HOLDS_MAX,
                     &report->forgotten);
    return backorders;
}

void check_backorders_free(struct check_backorders *backorders)
{
    for (unsigned i = 0; i < CHECK_SKUS_MAX * CHECK_LOCATIONS_MAX; i++) {
        free(backorders->queues[i / CHECK_LOCATIONS_MAX][i % CHECK_LOCATIONS_MAX].waits);
    }
    check_facts_close(&backorders->strict);
    free(backorders);
}

/* --- What clients are told ------------------------------------------------------------- */

static void backorders_pieces(struct check_backorders *backorders,
                              const struct check_call *call)
{
    const struct history_call *asked = &call->asked, *told = &call->told;
    int64_t lacking[CHECK_SKUS_MAX] = {0};
    bool whole = asked->split || told->line_count == asked->line_count;
    for (uint32_t i = 0; i < asked->line_count; i++) {
        lacking[asked->lines[i].sku] += asked->lines[i].quantity;
    }
    for (uint32_t i = 0; i < told->line_count; i++) {
        lacking[told->lines[i].sku] -= told->lines[i].granted;
        backorders->untracked[told->lines[i].sku] |=
            told->lines[i].location == HISTORY_NOWHERE;
    }
    for (uint32_t i = 0; i < CHECK_SKUS_MAX; i++) {
        whole = whole && lacking[i] == 0;
    }
    if (!whole) {
        check_fail(backorders->report, CHECK_BACKORDERS,
                   "hold %lx-%lx has other lines than operation %lu asked for",
                   told->hold.anchor, told->hold.unique, told->number);
    }
}

void check_backorders_call(struct check_backorders *backorders,
                           const struct check_call *call)
{
    const struct history_call *asked = &call->asked, *told = &call->told;
    bool untracked = true, is_new;
    if (call->open || call->failed || asked->op != HISTORY_OP_MULTI_CREATE) {
        return;
    }
    for (uint32_t i = 0; i < asked->line_count; i++) {
        untracked = untracked && backorders->untracked[asked->lines[i].sku];
    }
    if (untracked && told->status == STATUS_INSUFFICIENT_STOCK) {
        check_fail(backorders->report, CHECK_BACKORDERS,
                   "operation %lu finds an untracked SKU short", told->number);
    }
    if (told->status == STATUS_OK && !asked->backorder) {
        (void)check_facts_put(&backorders->strict, told->hold.anchor, told->hold.unique,
                              &is_new);
    }
    if (told->status == STATUS_OK && history_call_places(asked)) {
        backorders_pieces(backorders, call);
    }
}

/* --- What the ledger says -------------------------------------------------------------- */

static int64_t least(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

/* Sound units that no hold counts on; below 0 when some have vanished. */
static int64_t queue_spare(const struct backorder_queue *queue, const int64_t *buckets)
{
    int64_t spare = buckets[HISTORY_ON_HAND] - buckets[HISTORY_DAMAGED] -
                    buckets[HISTORY_QUALITY_CONTROL] - buckets[HISTORY_HELD] -
                    buckets[HISTORY_COMMITTED];
    for (size_t i = 0; i < queue->count; i++) {
        spare += queue->waits[i].waiting;
    }
    return spare;
}

static void backorders_take(struct check_backorders *backorders,
                            struct backorder_queue *queue, const struct history_row *row,
                            int64_t units)
{
    int64_t waiting = least(units, -queue_spare(queue, row->after));
    if (waiting <= 0) {
        return;
    }
    if (check_facts_find(&backorders->strict, row->hold.anchor, row->hold.unique) !=
        NULL) {
        check_fail(backorders->report, CHECK_OVERSOLD,
                   "hold %lx-%lx allows no backorder, and lacks %ld units at index %lu",
                   row->hold.anchor, row->hold.unique, waiting, row->index);
    }
    memory_reserve((void **)&queue->waits, &queue->capacity, queue->count + 1,
                   sizeof *queue->waits);
    queue->waits[queue->count++] = (struct backorder_wait){row->hold, units, waiting};
}

static void backorders_give(struct check_backorders *backorders,
                            struct backorder_wait *wait, const struct history_row *row,
                            int64_t units)
{
    wait->open -= units;
    if (row->reason != REASON_FULFIL) {
        wait->waiting -= least(units, wait->waiting);
        return;
    }
    if (wait->waiting > wait->open &&
        row->after[HISTORY_ON_HAND] < row->before[HISTORY_ON_HAND]) {
        check_fail(backorders->report, CHECK_BACKORDERS,
                   "hold %lx-%lx ships %ld units of SKU %u at index %lu, while %ld wait",
                   row->hold.anchor, row->hold.unique, units, row->sku, row->index,
                   wait->waiting);
    }
    wait->waiting = least(wait->waiting, wait->open);
}

static void queue_fill(struct backorder_queue *queue, const int64_t *buckets)
{
    int64_t spare = queue_spare(queue, buckets);
    size_t kept = 0;
    for (size_t i = 0; i < queue->count; i++) {
        struct backorder_wait wait = queue->waits[i];
        int64_t units = spare > 0 ? least(spare, wait.waiting) : 0;
        spare -= units;
        wait.waiting -= units;
        if (wait.waiting > 0) {
            queue->waits[kept++] = wait;
        }
    }
    queue->count = kept;
}

void check_backorders_movement(struct check_backorders *backorders,
                               const struct history_row *row)
{
    struct backorder_queue *queue = &backorders->queues[row->sku][row->location];
    int64_t taken = row->after[HISTORY_HELD] + row->after[HISTORY_COMMITTED] -
                    row->before[HISTORY_HELD] - row->before[HISTORY_COMMITTED];
    if (backorders->untracked[row->sku]) {
        check_fail(backorders->report, CHECK_BACKORDERS,
                   "SKU %u was granted at no location, and moves at index %lu", row->sku,
                   row->index);
    }
    if (row->reason == REASON_HOLD && row->after[HISTORY_BACKORDER_LIMIT] > 0) {
        backorders_take(backorders, queue, row, taken);
    }
    for (size_t i = 0; taken < 0 && i < queue->count; i++) {
        struct backorder_wait *wait = &queue->waits[i];
        if (wait->hold.anchor == row->hold.anchor &&
            wait->hold.unique == row->hold.unique) {
            backorders_give(backorders, wait, row, -taken);
        }
    }
    queue_fill(queue, row->after);
}
