/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/inventory/delivery/outlook.h"

#include <stdlib.h>

#include "shard/inventory/packing_list.h"

/* Units of one lot that are in stock, or that one transfer brings. */
struct batch {
    int64_t expire_ms;
    int64_t arrive_ms; /* 0: in stock */
    int64_t units;
};

/* The units that wait at one place of the queue. */
struct turn {
    uint64_t sequence;
    int64_t waiting;
    int64_t ships; /* once they are served: all of the line, at its last place */
};

static int compare(wide a, wide b)
{
    return (a > b) - (a < b);
}

static int batch_order(const void *left, const void *right)
{
    const struct batch *a = left, *b = right;
    return a->expire_ms != b->expire_ms ? compare(a->expire_ms, b->expire_ms)
                                        : compare(a->arrive_ms, b->arrive_ms);
}

static int turn_order(const void *left, const void *right)
{
    const struct turn *a = left, *b = right;
    return a->sequence != b->sequence ? compare(a->sequence, b->sequence)
           : a->waiting != b->waiting ? compare(a->waiting, b->waiting)
                                      : compare(a->ships, b->ships);
}

static void outlook_add_batch(struct outlook *outlook, struct batch batch)
{
    if (batch.expire_ms != 0 && batch.units > 0) {
        memory_reserve((void **)&outlook->batches, &outlook->batch_capacity,
                       outlook->batch_count + 1, sizeof batch);
        outlook->batches[outlook->batch_count++] = batch;
    }
}

static void outlook_add_batches(struct outlook *outlook, const struct level_row *level,
                                struct delivery_span span, int64_t now_ms)
{
    struct inventory_level view;
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    lots_view_expiries(level->location->inventory, level, &arena, &view);
    for (uint32_t i = 0; i < view.expiry_count; i++) {
        outlook_add_batch(outlook, (struct batch){.expire_ms = view.expiries[i].expire_ms,
                                                  .units = view.expiries[i].units});
    }
    arena_close(&arena);
    for (size_t i = 0; view.expiry_count > 0 && i < span.count; i++) {
        const struct delivery_row *row = span.rows[i];
        struct packing_reader reader = packing_open(row->origin.lot, delivery_open(row));
        for (struct packing_item item;
             row->view.expected_ms >= now_ms && packing_next(&reader, &item);) {
            outlook_add_batch(outlook, (struct batch){lots_expiry(level, item.lot),
                                                      row->view.expected_ms, item.units});
        }
    }
}

/* Returns the units of lines that wait for nothing. */
static wide outlook_add_turns(struct outlook *outlook, const struct level_row *level,
                              const struct delivery_part *part)
{
    wide ready =
        (wide)level->buckets[STOCK_BUCKET_HELD] + level->buckets[STOCK_BUCKET_COMMITTED];
    for (size_t i = 0; level->orders != NULL && i < level->orders->queue.count; i++) {
        const struct backorder *line =
            CONTAINER_OF(level->orders->queue.nodes[i], const struct backorder, queue);
        int64_t units = backorder_line_units(line);
        /* While a waiting cart is replaced, any line may be that cart's. */
        bool stays =
            level->orders->lent_waiting > 0 ||
            (part != NULL && order_id_equal(outlook_hold_of(line), part->hold_id));
        memory_reserve((void **)&outlook->turns, &outlook->turn_capacity,
                       outlook->turn_count + line->place_count, sizeof *outlook->turns);
        for (uint32_t k = 0; k < line->place_count; k++) {
            outlook->turns[outlook->turn_count++] =
                (struct turn){line->places[k].sequence, backorder_waiting_at(line, k),
                              k + 1 == line->place_count && !stays ? units : 0};
        }
        ready -= units;
    }
    return ready - (part != NULL ? part->ready : 0);
}

static void outlook_ship(struct outlook *outlook, wide units, int64_t at_ms)
{
    for (size_t i = 0; i < outlook->batch_count && units > 0; i++) {
        struct batch *batch = &outlook->batches[i];
        if (batch->arrive_ms <= at_ms) {
            int64_t shipped = units < batch->units ? (int64_t)units : batch->units;
            batch->units -= shipped;
            units -= shipped;
        }
    }
}

struct outlook outlook_open(const struct level_row *level, struct delivery_span span,
                            int64_t now_ms, const struct delivery_part *part)
{
    struct outlook outlook = {0};
    if (level->sku->lots != SKU_LOTS_NONE) {
        outlook_add_batches(&outlook, level, span, now_ms);
    }
    if (outlook.batch_count > 0) {
        wide ready = outlook_add_turns(&outlook, level, part);
        qsort(outlook.batches, outlook.batch_count, sizeof(struct batch), batch_order);
        if (outlook.turn_count > 0) {
            qsort(outlook.turns, outlook.turn_count, sizeof(struct turn), turn_order);
        }
        outlook_ship(&outlook, ready, 0);
    }
    return outlook;
}

wide outlook_expire(struct outlook *outlook, int64_t arrived_ms, int64_t at_ms)
{
    wide units = 0;
    for (size_t i = 0; i < outlook->batch_count && outlook->batches[i].expire_ms <= at_ms;
         i++) {
        if (outlook->batches[i].arrive_ms <= arrived_ms) {
            units += outlook->batches[i].units;
            outlook->batches[i].units = 0;
        }
    }
    return units;
}

void outlook_serve(struct outlook *outlook, wide units, int64_t at_ms)
{
    wide ships = 0;
    while (outlook->turn_next < outlook->turn_count &&
           outlook->served + outlook->turns[outlook->turn_next].waiting <= units) {
        outlook->served += outlook->turns[outlook->turn_next].waiting;
        ships += outlook->turns[outlook->turn_next++].ships;
    }
    outlook_ship(outlook, ships, at_ms);
}

void outlook_close(struct outlook *outlook)
{
    free(outlook->batches);
    free(outlook->turns);
}
