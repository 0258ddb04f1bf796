/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/recommend/degrees_export.h"

#include <stdlib.h>

#include "shard/base/memory.h"
#include "shard/recommend/degrees_private.h"

/* For counts that have left the ring of periods: the oldest that the encoding allows. */
#define PERIOD_ANCIENT (-(int64_t)INT32_MAX)

static int export_compare(const void *left, const void *right)
{
    const struct degree_change *a = left, *b = right;
    if (a->place != b->place) {
        return a->place < b->place ? -1 : 1;
    }
    if (a->sku_hash != b->sku_hash) {
        return a->sku_hash < b->sku_hash ? -1 : 1;
    }
    return (a->period > b->period) - (a->period < b->period);
}

static void export_add(struct degree_delta *delta, size_t *capacity,
                       struct degree_change change)
{
    if (change.change != 0) {
        memory_reserve((void **)&delta->changes, capacity, delta->change_count + 1,
                       sizeof change);
        delta->changes[delta->change_count++] = change;
    }
}

static void export_row(struct degree_delta *delta, size_t *capacity,
                       const struct degree_row *row)
{
    struct degree_change rest = {row->place, row->sku_hash, PERIOD_ANCIENT,
                                 row->sessions};
    for (int64_t age = 0;
         age < DEGREE_PERIODS && row->period_newest - age > PERIOD_ANCIENT; age++) {
        struct degree_change change = rest;
        change.period = row->period_newest - age;
        change.change = row->periods[degree_period_place(change.period)];
        rest.change -= change.change;
        export_add(delta, capacity, change);
    }
    export_add(delta, capacity, rest);
}

void degree_table_export(const struct degree_table *table, uint64_t shard_id,
                         struct degree_delta *out_delta)
{
    size_t capacity = 0;
    *out_delta = (struct degree_delta){.whole = true,
                                       .version = degree_table_version(table, shard_id)};
    for (size_t i = 0; i < table->shard_count; i++) {
        const struct degree_rows *rows = &table->shards[i].rows;
        for (size_t k = 0; table->shards[i].shard_id == shard_id && k < rows->capacity;
             k++) {
            if (rows->rows[k].used) {
                export_row(out_delta, &capacity, &rows->rows[k]);
            }
        }
    }
    if (out_delta->change_count > 0) {
        qsort(out_delta->changes, out_delta->change_count, sizeof *out_delta->changes,
              export_compare);
    }
}
