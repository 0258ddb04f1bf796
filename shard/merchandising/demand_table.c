/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/merchandising/demand_table.h"

#include <stdlib.h>

#include "shard/base/memory.h"
#include "shard/base/sorted.h"

struct demand_sku {
    uint64_t hash;  /* first, for compare_u64 */
    uint32_t first; /* of the table's levels */
    uint32_t count;
};

struct plentiful {
    uint64_t hash;
    int64_t days;
    int64_t available;
};

struct demand_table {
    uint64_t bytes_max;
    struct demand_sku *skus;
    size_t sku_count;
    size_t sku_capacity;
    struct demand_level *levels;
    size_t level_count;
    size_t level_capacity;
    struct plentiful plenty[2 * DEMAND_TABLE_PLENTY_MAX];
    uint32_t plenty_count;
};

struct demand_table *demand_table_new(uint64_t bytes_max)
{
    struct demand_table *table = memory_zalloc(sizeof *table);
    table->bytes_max = bytes_max;
    return table;
}

void demand_table_free(struct demand_table *table)
{
    if (table != NULL) {
        free(table->skus);
        free(table->levels);
        free(table);
    }
}

/* Spare capacity is never written, so it is not resident. */
uint64_t demand_table_bytes(const struct demand_table *table)
{
    return table != NULL ? sizeof *table + table->sku_count * sizeof *table->skus +
                               table->level_count * sizeof *table->levels
                         : 0;
}

static int plentiful_compare(const void *left, const void *right)
{
    const struct plentiful *a = left, *b = right;
    if (a->days != b->days) {
        return a->days > b->days ? -1 : 1;
    }
    if (a->available != b->available) {
        return a->available > b->available ? -1 : 1;
    }
    return (a->hash > b->hash) - (a->hash < b->hash);
}

void demand_table_finish(struct demand_table *table)
{
    qsort(table->plenty, table->plenty_count, sizeof *table->plenty, plentiful_compare);
    if (table->plenty_count > DEMAND_TABLE_PLENTY_MAX) {
        table->plenty_count = DEMAND_TABLE_PLENTY_MAX;
    }
}

bool demand_table_add(struct demand_table *table, uint64_t sku_hash, int64_t available,
                      const struct demand_level *levels, uint16_t count)
{
    if (count == 0) {
        return true;
    }
    if (demand_table_bytes(table) + sizeof *table->skus + count * sizeof *levels >
            table->bytes_max ||
        table->level_count + count > UINT32_MAX) {
        return false;
    }
    memory_reserve((void **)&table->skus, &table->sku_capacity, table->sku_count + 1,
                   sizeof *table->skus);
    memory_reserve((void **)&table->levels, &table->level_capacity,
                   table->level_count + count, sizeof *levels);
    table->skus[table->sku_count++] =
        (struct demand_sku){sku_hash, (uint32_t)table->level_count, count};
    memcpy(table->levels + table->level_count, levels, count * sizeof *levels);
    table->level_count += count;
    if (table->plenty_count == 2 * DEMAND_TABLE_PLENTY_MAX) {
        demand_table_finish(table);
    }
    int64_t daily = demand_table_daily(table, sku_hash, (struct demand_places){0});
    table->plenty[table->plenty_count++] =
        (struct plentiful){sku_hash, item_facts_cover(available, daily).units, available};
    return true;
}

static bool places_have(struct demand_places at, const struct demand_level *level)
{
    return at.count == 0 || bsearch(&level->place, at.places, at.count, sizeof *at.places,
                                    compare_u64) != NULL;
}

int64_t demand_table_daily(const struct demand_table *table, uint64_t sku_hash,
                           struct demand_places at)
{
    const struct demand_sku *sku =
        table->sku_count > 0
            ? bsearch(&sku_hash, table->skus, table->sku_count, sizeof *sku, compare_u64)
            : NULL;
    int64_t sum = 0;
    bool known = false;
    for (uint32_t i = 0; sku != NULL && i < sku->count; i++) {
        const struct demand_level *levels = table->levels + sku->first;
        bool counts = places_have(at, &levels[i]);
        uint16_t above = levels[i].supplier;
        for (uint32_t step = 0;
             counts && above != DEMAND_NO_SUPPLIER && step < sku->count; step++) {
            counts = !places_have(at, &levels[above]);
            above = levels[above].supplier;
        }
        known |= counts;
        if (counts && __builtin_add_overflow(sum, levels[i].daily, &sum)) {
            return INT64_MAX;
        }
    }
    return known ? sum : ITEM_DEMAND_UNKNOWN;
}

uint32_t demand_table_plenty(const struct demand_table *table, uint64_t *out_hashes)
{
    for (uint32_t i = 0; i < table->plenty_count; i++) {
        out_hashes[i] = table->plenty[i].hash;
    }
    return table->plenty_count;
}
