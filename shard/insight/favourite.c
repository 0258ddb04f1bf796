/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/insight/favourite.h"

#include <stdlib.h>

static int favourite_by_name(const void *left, const void *right)
{
    const struct favourite *a = left, *b = right;
    return slice_compare(a->name, b->name);
}

static int favourite_by_purchases(const void *left, const void *right)
{
    const struct favourite *a = left, *b = right;
    if (a->purchases != b->purchases) {
        return a->purchases > b->purchases ? -1 : 1;
    }
    return favourite_by_name(a, b);
}

size_t favourite_rank(struct favourite *items, size_t count, size_t limit)
{
    size_t kept = 0;
    qsort(items, count, sizeof *items, favourite_by_name);
    for (size_t i = 0; i < count; i++) {
        if (kept > 0 && slice_equal(items[kept - 1].name, items[i].name)) {
            items[kept - 1].purchases += items[i].purchases;
        } else if (items[i].name.size > 0) {
            items[kept++] = items[i];
        }
    }
    qsort(items, kept, sizeof *items, favourite_by_purchases);
    return kept < limit ? kept : limit;
}

size_t favourite_best(struct favourite *items, size_t count, size_t limit)
{
    size_t kept = 0;
    bool cut = false; /* then items[limit - 1] is the worst that can be among the best */
    for (size_t i = 0; i < count; i++) {
        if (items[i].name.size > 0 &&
            (!cut || favourite_by_purchases(&items[i], &items[limit - 1]) < 0)) {
            items[kept++] = items[i];
        }
        if (kept == 2 * limit) {
            qsort(items, kept, sizeof *items, favourite_by_purchases);
            kept = limit;
            cut = true;
        }
    }
    qsort(items, kept, sizeof *items, favourite_by_purchases);
    return kept < limit ? kept : limit;
}
