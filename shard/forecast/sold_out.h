/* SPDX-License-Identifier: Apache-2.0 */
/*
 * When a SKU was sold out at every location that sells, from its levels and its ledger.
 *
 *     sold_out_init; sold_out_level...; sold_out_add...; sold_out_at...
 */
#ifndef SOUK_SHARD_FORECAST_SOLD_OUT_H
#define SOUK_SHARD_FORECAST_SOLD_OUT_H

#include "shard/forecast/supply.h"
#include "shard/inventory/types.h"

enum {
    SOLD_OUT_BUCKETS = 64,
};

struct sold_out {
    struct arena *arena;
    const struct supply *supply;
    int64_t from_ms;
    int64_t known_ms; /* earlier times are unknown */
    struct sold_out_place *places[SOLD_OUT_BUCKETS];
    size_t stocked;   /* places, once `undone` changes are taken back */
    double available; /* at those places */
    size_t
        negative; /* places, likewise, whose dated movements add up to less than nothing */
    struct sold_out_change *changes;
    size_t count;
    size_t capacity;
    size_t undone;
    bool sorted;
};

/* For times from `from_ms` on. The arena has no limit. */
void sold_out_init(struct sold_out *timeline, const struct supply *supply,
                   int64_t from_ms, int64_t sku_create_ms, struct arena *arena);
void sold_out_level(struct sold_out *timeline, const struct inventory_level *level);
/* Takes the ledger newest first. Returns whether older movements are wanted. */
bool sold_out_add(struct sold_out *timeline, const struct inventory_movement *movement);
/* Times must not increase from call to call. False where the ledger does not tell. */
bool sold_out_at(struct sold_out *timeline, int64_t time_ms);
/* The same, for fewer than `units` at all of those locations together. */
bool sold_out_short_at(struct sold_out *timeline, int64_t time_ms, int64_t units);

#endif
