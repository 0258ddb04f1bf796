/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/customer/impressions.h"

#include <stdlib.h>
#include <string.h>

#include "shard/base/memory.h"
#include "shard/customer/customer_private.h"

enum {
    IMPRESSIONS_CAPACITY_MIN = 8,
};

struct impressions {
    uint32_t count;
    uint32_t capacity;
    struct customer_impression items[]; /* oldest first */
};

static struct impressions *impressions_grow(struct customer_shard *shard,
                                            struct impressions *old)
{
    uint32_t count = old != NULL ? old->count : 0;
    uint32_t capacity = old != NULL ? 2 * count : IMPRESSIONS_CAPACITY_MIN;
    struct impressions *grown =
        memory_realloc(old, sizeof *grown + capacity * sizeof grown->items[0]);
    grown->count = count;
    grown->capacity = capacity;
    shard->impression_slots += capacity - count;
    return grown;
}

void impressions_add(struct customer_shard *shard, struct customer_row *row,
                     struct customer_impression impression)
{
    struct impressions *kept = row->impressions;

    if (kept != NULL && kept->count == CUSTOMER_IMPRESSIONS_MAX) {
        if (impression.at_ms < kept->items[0].at_ms) {
            return;
        }
        memmove(kept->items, kept->items + 1, --kept->count * sizeof kept->items[0]);
    } else if (kept == NULL || kept->count == kept->capacity) {
        kept = row->impressions = impressions_grow(shard, kept);
    }
    uint32_t at = kept->count++;
    for (; at > 0 && kept->items[at - 1].at_ms > impression.at_ms; at--) {
        kept->items[at] = kept->items[at - 1];
    }
    kept->items[at] = impression;
}

void impressions_merge(struct customer_shard *shard, struct customer_row *row,
                       const struct customer_row *from)
{
    for (uint32_t i = 0; from->impressions != NULL && i < from->impressions->count; i++) {
        impressions_add(shard, row, from->impressions->items[i]);
    }
}

void impressions_clear(struct customer_shard *shard, struct customer_row *row)
{
    if (row->impressions != NULL) {
        shard->impression_slots -= row->impressions->capacity;
        free(row->impressions);
        row->impressions = NULL;
    }
}

static int impression_by_sku(const void *left, const void *right)
{
    const struct customer_impression *a = left, *b = right;
    return (a->sku_hash > b->sku_hash) - (a->sku_hash < b->sku_hash);
}

enum status customer_impressions(const struct customer_shard *shard,
                                 struct hash128 customer, int64_t after_ms,
                                 struct arena *arena,
                                 const struct customer_impression **out_impressions,
                                 uint32_t *out_count)
{
    const struct customer_row *row = customer_find_to_read(shard, customer);
    const struct impressions *kept = row != NULL && !row->personalization_withdrawn
                                         ? customer_history_row(row)->impressions
                                         : NULL;
    struct customer_impression *found = NULL;
    uint32_t count = 0;
    while (kept != NULL && count < kept->count &&
           kept->items[kept->count - 1 - count].at_ms > after_ms) {
        count++;
    }
    if (count > 0) {
        found =
            arena_copy(arena, kept->items + kept->count - count, count * sizeof *found);
        if (found == NULL) {
            return STATUS_TOO_LARGE;
        }
        qsort(found, count, sizeof *found, impression_by_sku);
    }
    *out_impressions = found;
    *out_count = count;
    return STATUS_OK;
}
