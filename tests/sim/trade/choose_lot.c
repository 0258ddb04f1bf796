/* SPDX-License-Identifier: Apache-2.0 */
/* The lots and serial numbers that traders name. Each is a letter and a number. */
#include <stdio.h>

#include "shard/base/memory.h"
#include "shard/inventory/lot_snapshot.h"
#include "tests/sim/trade/trade_private.h"

enum {
    LOTS_EXPIRING = TRADE_LOTS - 4, /* the others outlast the run */
    LOTS_AHEAD = 8,
    LAST_EXPIRY_BEFORE_END_MS = 10000,
    SERIALS_RECENT = 16,
    DAY_MS = 24 * 3600 * 1000,
};

int64_t trade_lot_expiry(const struct trade *trade, unsigned lot)
{
    const struct sim_world *world = trade->world;
    int64_t end_ms = SIM_WALL_START_MS + (int64_t)(world->faults_end_us / 1000);
    int64_t gap_ms = (int64_t)world->options.minutes * 60000 / TRADE_LOTS;
    if (lot == 0 || lot >= LOTS_EXPIRING) {
        return lot == 0 ? 0 : end_ms + (int64_t)lot * DAY_MS;
    }
    return end_ms - LAST_EXPIRY_BEFORE_END_MS - (LOTS_EXPIRING - lot) * gap_ms;
}

static struct slice name_of(struct trade *trade, char letter, size_t number)
{
    char name[SIM_NAME_BYTES * 2];
    snprintf(name, sizeof name, "%c%zu", letter, number);
    return slice_from_string(arena_string(&trade->arena, name));
}

/* Mostly one that expires soon, and sometimes one that just has. */
struct slice choose_trade_lot(struct trade_choice *choice, unsigned sku)
{
    struct trade *trade = choice->trade;
    unsigned lot = 1;
    while (trade_lot_expiry(trade, lot + 1) <= trade->seen[sku].log_time_ms) {
        lot++;
    }
    lot += (unsigned)rng_below(choice->rng, LOTS_AHEAD);
    if (lot >= TRADE_LOTS || sim_percent(choice->rng, 50)) {
        lot = (unsigned)sim_between(choice->rng, LOTS_EXPIRING, TRADE_LOTS - 1);
    }
    return name_of(trade, 'B', lot);
}

int64_t choose_trade_receipt(struct trade_choice *choice, int64_t units,
                             struct inventory_trace *out_trace)
{
    struct trade *trade = choice->trade;
    unsigned sku = choice->call->sku;
    struct buffer serials = {0};
    if (sku < TRADE_SKU_LOTS || sim_percent(choice->rng, 10)) {
        return 0;
    }
    for (int64_t i = 0; sku == TRADE_SKU_SERIALS && i < units; i++) {
        memory_reserve((void **)&trade->serials, &trade->serial_capacity,
                       trade->serial_count + 1, sizeof(struct trade_order *));
        trade->serials[trade->serial_count] = NULL;
        buffer_append_slice(&serials, name_of(trade, 'N', trade->serial_count++));
        buffer_append(&serials, "", 1);
    }
    out_trace->serials = arena_slice(&trade->arena, buffer_slice(&serials));
    out_trace->lot = choose_trade_lot(choice, sku);
    buffer_close(&serials);
    return trade_lot_expiry(trade, world_number(out_trace->lot));
}

struct slice choose_trade_serial(struct trade_choice *choice)
{
    struct trade *trade = choice->trade;
    size_t back = 1 + rng_below(choice->rng, SERIALS_RECENT);
    if (back > trade->serial_count) {
        return slice_of(NULL, 0);
    }
    const struct slice name = name_of(trade, 'N', trade->serial_count - back);
    return slice_of(name.data, name.size + 1);
}

struct slice choose_trade_snapshot(struct trade_choice *choice, unsigned sku,
                                   int64_t units)
{
    struct buffer lots = {0};
    while (sku >= TRADE_SKU_LOTS && units > 0 && sim_percent(choice->rng, 60)) {
        struct lot_snapshot_entry entry = {.lot = choose_trade_lot(choice, sku)};
        entry.expire_ms = trade_lot_expiry(choice->trade, world_number(entry.lot));
        entry.buckets[STOCK_BUCKET_ON_HAND] =
            (int64_t)sim_between(choice->rng, 1, (uint64_t)units);
        units -= entry.buckets[STOCK_BUCKET_ON_HAND];
        lot_snapshot_append(&lots, entry);
    }
    const struct slice packed = arena_slice(&choice->trade->arena, buffer_slice(&lots));
    buffer_close(&lots);
    return packed;
}

struct slice choose_trade_recount(struct trade_choice *choice,
                                  const struct trade_count *count, struct slice snapshot)
{
    struct buffer lots = {0};
    buffer_append_slice(&lots, snapshot);
    for (unsigned i = 0; count->by_lot && snapshot.size > 0 && i < TRADE_LOTS; i++) {
        if (count->named[i]) {
            lot_snapshot_append(
                &lots,
                (struct lot_snapshot_entry){
                    .lot = i > 0 ? name_of(choice->trade, 'B', i) : slice_of(NULL, 0),
                    .expire_ms = i > 0 ? trade_lot_expiry(choice->trade, i) : 0});
        }
    }
    const struct slice packed = arena_slice(&choice->trade->arena, buffer_slice(&lots));
    buffer_close(&lots);
    return packed;
}
