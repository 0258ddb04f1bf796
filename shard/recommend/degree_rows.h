/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The summed counts of one place: a hash table that one thread writes while others read it without
 * locks. An item takes a slot of 16 bytes, and a ring of 36 more if it has counts in several periods.
 * A table never grows in place; the writer builds a new one and publishes that.
 *
 * A reader sees each item's count whole. Its ring may be half changed for an instant.
 */
#ifndef SOUK_SHARD_RECOMMEND_DEGREE_ROWS_H
#define SOUK_SHARD_RECOMMEND_DEGREE_ROWS_H

#include <stdatomic.h>

#include "shard/base/hash.h"
#include "shard/recommend/degrees.h"

struct degree_slot {
    _Atomic(uint64_t) sku_hash;
    _Atomic(uint64_t) value; /* 0: free. The count is the upper half. */
};

/* One allocation, released with free(). */
struct degree_rows {
    uint32_t capacity;
    uint32_t ring_capacity;
    /* The writer's. */
    uint32_t used;
    uint32_t rings_used;
    struct degree_slot slots[]; /* the rings follow */
};

static inline uint32_t degree_rows_home(const struct degree_rows *rows, uint64_t sku_hash)
{
    return (uint32_t)((hash_mix(sku_hash) >> 32) * rows->capacity >> 32);
}

/* The item's slot, or the free one that it would take. */
static inline uint32_t degree_rows_find(const struct degree_rows *rows, uint64_t sku_hash,
                                        uint64_t *out_value)
{
    uint32_t at = degree_rows_home(rows, sku_hash);
    for (;; at = at + 1 < rows->capacity ? at + 1 : 0) {
        const struct degree_slot *slot = &rows->slots[at];
        *out_value = atomic_load_explicit(&slot->value, memory_order_acquire);
        if (*out_value == 0 ||
            atomic_load_explicit(&slot->sku_hash, memory_order_relaxed) == sku_hash) {
            return at;
        }
    }
}

static inline int64_t degree_rows_sessions(const struct degree_rows *rows,
                                           uint64_t sku_hash)
{
    uint64_t value;
    (void)degree_rows_find(rows, sku_hash, &value);
    return (int32_t)(value >> 32);
}

/* An item without counts has a row of zeros. */
struct degree_row degree_rows_get(const struct degree_rows *rows, uint64_t sku_hash);
void degree_rows_scan(const struct degree_rows *rows, degree_visit *visit, void *context);
size_t degree_rows_bytes(const struct degree_rows *rows);

/* False, and nothing changes, if there is no room. */
MUST_USE bool degree_rows_put(struct degree_rows *rows, const struct degree_row *row);
/* A copy without the items that count 0, with room for `more` items and at least one ring.
 * `rows` may be NULL. */
struct degree_rows *degree_rows_rebuild(const struct degree_rows *rows, size_t more);

/* Adds a change to the row's count and, unless the ring has passed its period, to the ring. */
void degree_row_add(struct degree_row *row, int64_t period, int64_t change);

#endif
