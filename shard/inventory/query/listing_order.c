/* SPDX-License-Identifier: Apache-2.0 */
/* Quickselect and quicksort of matches. Their ties are hashes, so the pivots are as good as random. */
#include "shard/base/hash.h"
#include "shard/inventory/listing.h"

/* Returns the pivot's place. */
static uint32_t matches_partition(struct listing_match *items, uint32_t count)
{
    uint32_t chosen = (uint32_t)hash_mix(items[0].sku_hash + count) % count, at = 0;
    const struct listing_match pivot = items[chosen];
    items[chosen] = items[count - 1];
    for (uint32_t i = 0; i + 1 < count; i++) {
        const struct listing_match item = items[i];
        items[i] = items[at];
        items[at] = item;
        at += listing_before(&item, &pivot);
    }
    items[count - 1] = items[at];
    items[at] = pivot;
    return at;
}

void listing_keep_best(struct listing_match *matches, uint32_t count, uint32_t limit)
{
    for (uint32_t low = 0, end = count; count > limit && low < limit && low + 1 < end;) {
        uint32_t at = low + matches_partition(matches + low, end - low);
        low = at < limit ? at + 1 : low;
        end = at < limit ? end : at;
    }
}

/* NOLINTNEXTLINE(misc-no-recursion): into the smaller part, so at most 32 deep */
void listing_sort(struct listing_match *matches, uint32_t count)
{
    while (count > 1) {
        uint32_t before = matches_partition(matches, count), after = count - before - 1;
        listing_sort(before < after ? matches : matches + before + 1,
                     before < after ? before : after);
        matches += before < after ? before + 1 : 0;
        count = before < after ? after : before;
    }
}
