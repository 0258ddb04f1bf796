/* SPDX-License-Identifier: Apache-2.0 */
/* Quickselect and quicksort of matches. */
#include "shard/base/sorted.h"
#include "shard/inventory/listing.h"

void listing_keep_best(struct listing_match *matches, uint32_t count, uint32_t limit)
{
    if (count > limit) {
        SELECT_FIRST(matches, count, limit, listing_before)
    }
}

/* NOLINTNEXTLINE(misc-no-recursion): into the smaller part, so at most 32 deep */
void listing_sort(struct listing_match *matches, uint32_t count)
{
    while (count > 1) {
        uint32_t before = (uint32_t)PARTITION(matches, count, listing_before),
                 after = count - before - 1;
        listing_sort(before < after ? matches : matches + before + 1,
                     before < after ? before : after);
        matches += before < after ? before + 1 : 0;
        count = before < after ? after : before;
    }
}
