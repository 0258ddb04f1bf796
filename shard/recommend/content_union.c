/* SPDX-License-Identifier: Apache-2.0 */
/* Joins what several shards found by content. */
#include <string.h>

#include "shard/base/hash_index.h"
#include "shard/recommend/content.h"

static double content_row_sum(const struct recommend_partial *rows, uint32_t row)
{
    double sum = 0;
    for (uint32_t s = 0; s < rows->related; s++) {
        sum += (double)rows->parts[(size_t)row * rows->related + s]; /* exact */
    }
    return sum;
}

enum status content_union(const struct recommend_partial *const *parts, size_t count,
                          const struct content_query *query, struct arena *arena,
                          struct recommend_partial *out)
{
    const size_t related = query->seed_count;
    const bool overlap = query->by_product && count > 1;
    struct hash_index items = {0};
    size_t rows = 0;
    for (size_t i = 0; i < count; i++) {
        rows += parts[i]->item_count;
    }
    *out = (struct recommend_partial){
        .bucket_count = query->bucket_count,
        .buckets = query->buckets,
        .related = query->seed_count,
        .items = arena_alloc(arena, rows * sizeof *out->items),
        .parts = arena_alloc(arena, rows * related * sizeof *out->parts),
        .evidence = arena_alloc(arena, rows * related * sizeof *out->evidence)};
    if (out->items == NULL || out->parts == NULL || out->evidence == NULL) {
        return STATUS_TOO_LARGE;
    }
    TRY(overlap ? hash_index_reserve(&items, rows, arena) : STATUS_OK);
    for (size_t i = 0; i < count; i++) {
        const struct recommend_partial *from = parts[i];
        for (uint32_t row = 0; row < from->item_count; row++) {
            const uint32_t to =
                overlap ? hash_index_number(&items, from->items[row]) : out->item_count;
            if (to < out->item_count &&
                content_row_sum(from, row) <= content_row_sum(out, to)) {
                continue;
            }
            out->item_count += to == out->item_count;
            out->items[to] = from->items[row];
            memcpy(out->parts + to * related, from->parts + row * related,
                   related * sizeof *out->parts);
            memcpy(out->evidence + to * related, from->evidence + row * related,
                   related * sizeof *out->evidence);
        }
    }
    return STATUS_OK;
}
