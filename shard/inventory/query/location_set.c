/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/inventory/query/location_set.h"

#include <string.h>

#include "shard/base/hash.h"
#include "shard/inventory/state_private.h"

enum {
    LEVELS_PER_BISECTION = 4, /* a scan of so many costs as much */
    LEVELS_PREFETCHED = 6,
};

_Static_assert(LOCATION_SET_SLOTS >= 2 * INVENTORY_QUERY_IDS_MAX, "at most half full");

/* The slot that has the id, or else the free one where it belongs. */
static size_t set_slot(const struct location_set *set, const struct slice *ids,
                       struct slice id)
{
    size_t slot = hash64(id, set->hash_seed) % LOCATION_SET_SLOTS;
    while (set->slots[slot] != 0 && !slice_equal(ids[set->slots[slot] - 1], id)) {
        slot = (slot + 1) % LOCATION_SET_SLOTS;
    }
    return slot;
}

void location_set_attach(struct location_set *set, uint64_t hash_seed,
                         struct inventory_query *query)
{
    if (query->location_count < LOCATION_SET_COUNT_MIN ||
        query->location_count > INVENTORY_QUERY_IDS_MAX) {
        return;
    }
    set->hash_seed = hash_seed;
    memset(set->slots, 0, sizeof set->slots);
    for (uint32_t i = 0; i < query->location_count; i++) {
        set->slots[set_slot(set, query->location_ids, query->location_ids[i])] =
            (uint16_t)(i + 1);
    }
    query->location_set = set;
}

bool location_set_has(const struct inventory_query *query, struct slice location_id)
{
    const struct location_set *set = query->location_set;
    if (set != NULL) {
        return set->slots[set_slot(set, query->location_ids, location_id)] != 0;
    }
    for (uint32_t i = 0; i < query->location_count; i++) {
        if (slice_equal(location_id, query->location_ids[i])) {
            return true;
        }
    }
    return false;
}

void level_list_init(struct level_list *list, const struct sku_row *sku,
                     const struct slice *location_ids, uint32_t location_count)
{
    const bool bisects = location_count > 0 && location_count <= LOCATION_SET_COUNT_MIN &&
                         location_count * LEVELS_PER_BISECTION < sku->level_count;
    list->levels = bisects ? list->found : sku->levels;
    list->count = bisects ? 0 : sku->level_count;
    for (uint32_t i = 0; bisects && i < location_count; i++) {
        struct level_row *level = state_level_find(sku, location_ids[i]);
        uint32_t at = 0;
        while (at < list->count &&
               slice_compare(list->found[at]->location->node.id, location_ids[i]) < 0) {
            at++;
        }
        if (level != NULL && (at == list->count || list->found[at] != level)) {
            memmove((void *)&list->found[at + 1], (void *)&list->found[at],
                    (list->count++ - at) * sizeof(struct level_row *));
            list->found[at] = level;
        }
    }
}

struct level_row *level_list_at(const struct level_list *list, uint32_t at)
{
    if (at + LEVELS_PREFETCHED < list->count) {
        const struct level_row *later = list->levels[at + LEVELS_PREFETCHED];
        memory_prefetch(&later->location);
        memory_prefetch(&later->etag);
        memory_prefetch(&later->claim);
        memory_prefetch(&later->allotments);
    }
    return list->levels[at];
}
