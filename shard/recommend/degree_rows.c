/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/recommend/degree_rows.h"

#include "shard/base/assert.h"
#include "shard/base/memory.h"

/* The lower half of a slot's value is a ring's number, or one period and its count. */
#define VALUE_USED UINT32_C(0x80000000)
#define VALUE_RING UINT32_C(0x40000000)
enum {
    INLINE_COUNT_BITS = 14,
    INLINE_COUNT_MAX = (1 << INLINE_COUNT_BITS) - 1,
    INLINE_PERIOD_MAX = UINT16_MAX,
    SLOTS_PER_SPARE_RING = 16,
};

struct degree_ring {
    _Atomic(int32_t) newest;
    _Atomic(uint32_t) counts[DEGREE_PERIODS]; /* by age */
};

static struct degree_ring *rows_ring(const struct degree_rows *rows, uint64_t value)
{
    /* Readers have a const table, and only load from its rings. */
    struct degree_ring *rings = (void *)(uintptr_t)&rows->slots[rows->capacity];
    return &rings[value & (VALUE_RING - 1)];
}

size_t degree_rows_bytes(const struct degree_rows *rows)
{
    return sizeof *rows + rows->capacity * sizeof *rows->slots +
           rows->ring_capacity * sizeof(struct degree_ring);
}

static struct degree_row rows_decode(const struct degree_rows *rows, uint64_t sku_hash,
                                     uint64_t value)
{
    struct degree_row row = {.sku_hash = sku_hash,
                             .sessions = (int32_t)(value >> 32),
                             .period_newest = DEGREE_PERIOD_ANCIENT};
    if (value & VALUE_RING) {
        const struct degree_ring *ring = rows_ring(rows, value);
        row.period_newest = atomic_load_explicit(&ring->newest, memory_order_relaxed);
        for (unsigned age = 0; age < DEGREE_PERIODS; age++) {
            row.periods[age] =
                atomic_load_explicit(&ring->counts[age], memory_order_relaxed);
        }
    } else if (value & INLINE_COUNT_MAX) {
        row.period_newest = (int64_t)(value >> INLINE_COUNT_BITS & INLINE_PERIOD_MAX);
        row.periods[0] = value & INLINE_COUNT_MAX;
    }
    return row;
}

struct degree_row degree_rows_get(const struct degree_rows *rows, uint64_t sku_hash)
{
    uint64_t value;
    (void)degree_rows_find(rows, sku_hash, &value);
    return rows_decode(rows, sku_hash, value);
}

void degree_rows_scan(const struct degree_rows *rows, degree_visit *visit, void *context)
{
    for (uint32_t i = 0; i < rows->capacity; i++) {
        const struct degree_slot *slot = &rows->slots[i];
        uint64_t value = atomic_load_explicit(&slot->value, memory_order_acquire);
        if (value >> 32 != 0) {
            const struct degree_row row = rows_decode(
                rows, atomic_load_explicit(&slot->sku_hash, memory_order_relaxed), value);
            visit(context, &row);
        }
    }
}

/* False: the row needs a ring. */
static bool row_inline(const struct degree_row *row, uint32_t *out_bits)
{
    *out_bits = 0;
    for (unsigned age = 0; age < DEGREE_PERIODS && row->sessions != 0; age++) {
        int64_t period = row->period_newest - age;
        if (row->periods[age] == 0) {
            continue;
        }
        if (*out_bits != 0 || period < 0 || period > INLINE_PERIOD_MAX ||
            row->periods[age] > INLINE_COUNT_MAX) {
            return false;
        }
        *out_bits = (uint32_t)period << INLINE_COUNT_BITS | row->periods[age];
    }
    return true;
}

bool degree_rows_put(struct degree_rows *rows, const struct degree_row *row)
{
    uint64_t before;
    uint32_t bits;
    struct degree_slot *slot =
        &rows->slots[degree_rows_find(rows, row->sku_hash, &before)];
    if (before == 0 && rows->used >= rows->capacity - (rows->capacity + 3) / 4) {
        return false;
    }
    if (!row_inline(row, &bits)) {
        if (!(before & VALUE_RING) && rows->rings_used == rows->ring_capacity) {
            return false;
        }
        bits = before & VALUE_RING ? (uint32_t)before : VALUE_RING | rows->rings_used++;
        struct degree_ring *ring = rows_ring(rows, bits);
        atomic_store_explicit(&ring->newest, (int32_t)row->period_newest,
                              memory_order_relaxed);
        for (unsigned age = 0; age < DEGREE_PERIODS; age++) {
            atomic_store_explicit(&ring->counts[age], row->periods[age],
                                  memory_order_relaxed);
        }
    }
    rows->used += before == 0;
    atomic_store_explicit(&slot->sku_hash, row->sku_hash, memory_order_relaxed);
    atomic_store_explicit(&slot->value, (uint64_t)row->sessions << 32 | VALUE_USED | bits,
                          memory_order_release);
    return true;
}

static void rebuild_put(void *made, const struct degree_row *row)
{
    bool fits = degree_rows_put(made, row);
    ASSERT(fits);
}

struct degree_rows *degree_rows_rebuild(const struct degree_rows *rows, size_t more)
{
    size_t items = more, rings = 0;
    for (uint32_t i = 0; rows != NULL && i < rows->capacity; i++) {
        uint64_t value =
            atomic_load_explicit(&rows->slots[i].value, memory_order_relaxed);
        items += value >> 32 != 0;
        rings += value >> 32 != 0 && (value & VALUE_RING);
    }
    ASSERT(items < VALUE_RING / 2);
    /* Half full now, and three quarters at most. */
    struct degree_rows shape = {.capacity = (uint32_t)(2 * items + 2)};
    shape.ring_capacity =
        (uint32_t)(rings + rings / 4 + shape.capacity / SLOTS_PER_SPARE_RING + 1);
    struct degree_rows *made = memory_zalloc(degree_rows_bytes(&shape));
    *made = shape;
    if (rows != NULL) {
        degree_rows_scan(rows, rebuild_put, made);
    }
    return made;
}

void degree_row_add(struct degree_row *row, int64_t period, int64_t change)
{
    row->sessions = (int32_t)(uint32_t)(row->sessions + change);
    int64_t ahead = period - row->period_newest;
    if (ahead > 0 && change > 0) {
        for (int64_t age = DEGREE_PERIODS - 1; age >= 0; age--) {
            row->periods[age] = age >= ahead ? row->periods[age - ahead] : 0;
        }
        row->period_newest = period;
        ahead = 0;
    }
    if (period != DEGREE_PERIOD_ANCIENT && ahead <= 0 && ahead > -DEGREE_PERIODS) {
        /* Below 0 only for a period that the ring once passed, and nobody asks for those. */
        int64_t count = row->periods[-ahead] + change;
        row->periods[-ahead] = count > 0 ? (uint32_t)count : 0;
    }
}
