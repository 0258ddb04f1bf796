/* SPDX-License-Identifier: Apache-2.0 */
/* The most popular items of a degree table. */
#include <stdlib.h>

#include "shard/base/memory.h"
#include "shard/recommend/degrees_private.h"

enum {
    LIST_FRESH_ITEMS_MAX = 8192,
    LIST_ITEMS_PER_MS = 16,
    LIST_AGE_MIN_MS = 1000,
    LIST_AGE_MAX_MS = 10000,
};

bool degree_list_lasts(size_t items, int64_t age_ms)
{
    return items > LIST_FRESH_ITEMS_MAX && age_ms >= 0 && age_ms < LIST_AGE_MAX_MS &&
           (age_ms < LIST_AGE_MIN_MS || (size_t)age_ms < items / LIST_ITEMS_PER_MS);
}

struct degree_recent degree_row_recent(const struct degree_row *row, int64_t period_now)
{
    struct degree_recent recent = {0};
    for (int64_t i = 0; i < DEGREE_PERIODS; i++) {
        int64_t age = period_now - (row->period_newest - i);
        if (age >= -1 && age <= DEGREE_PERIODS - 2) {
            recent.sessions += row->periods[i];
            recent.weighted += (int64_t)row->periods[i]
                               << (DEGREE_PERIODS - 2 - (age > 0 ? age : 0));
        }
    }
    return recent;
}

int64_t degree_row_popularity(const struct degree_row *row, int64_t period_now)
{
    int64_t score = row->sessions + degree_row_recent(row, period_now).weighted;
    return score > 0 ? score : 1;
}

static int popular_compare(const void *left, const void *right)
{
    const struct degree_popular *a = left, *b = right;
    if (a->score != b->score) {
        return a->score > b->score ? -1 : 1;
    }
    return a->sku_hash < b->sku_hash ? -1 : a->sku_hash > b->sku_hash;
}

static void popular_cut(struct degree_popular_list *list)
{
    qsort(list->items, list->count, sizeof *list->items, popular_compare);
    list->count = list->count < DEGREE_POPULAR_MAX ? list->count : DEGREE_POPULAR_MAX;
    list->least =
        list->count == DEGREE_POPULAR_MAX ? list->items[list->count - 1].score : 0;
}

static void popular_visit(void *context, const struct degree_row *row)
{
    struct degree_popular_list *list = context;
    int64_t score = degree_row_popularity(row, list->period);
    if (row->sessions > 0 && score >= list->least) {
        list->items[list->count++] =
            (struct degree_popular){row->sku_hash, score, row->sessions};
    }
    if (list->count == 2 * (size_t)DEGREE_POPULAR_MAX) {
        popular_cut(list);
    }
}

const struct degree_popular *degree_table_popular(struct degree_table *table,
                                                  int64_t now_ms, size_t *out_count)
{
    struct degree_popular_list *list = &table->popular;
    int64_t period = now_ms / DEGREE_PERIOD_MS;
    uint64_t stamp = degree_table_stamp(table, 0);
    bool due = !degree_list_lasts(degree_table_count(table, 0), now_ms - list->made_ms);
    if (list->items == NULL || period != list->period || (stamp != list->stamp && due)) {
        struct degree_popular *items =
            memory_realloc(list->items, sizeof *items * 2 * DEGREE_POPULAR_MAX);
        *list = (struct degree_popular_list){
            .items = items, .stamp = stamp, .period = period, .made_ms = now_ms};
        degree_table_scan(table, 0, popular_visit, list);
        popular_cut(list);
    }
    *out_count = list->count;
    return list->items;
}
