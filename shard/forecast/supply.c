/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/forecast/supply.h"

#include "shard/base/buffer.h"
#include "shard/base/hash.h"

struct supply_link {
    struct supply_link *next;
    struct slice location_id;
    struct slice supplier_id; /* empty: none */
    bool sells;
    bool vendor;
};

void supply_add(struct supply *supply, const struct inventory_location *location,
                struct arena *arena)
{
    struct supply_link **bucket =
        &supply->buckets[hash64(location->location_id, 0) % SUPPLY_BUCKETS];
    struct supply_link *link = arena_alloc(arena, sizeof *link);
    *link = (struct supply_link){*bucket, arena_slice(arena, location->location_id),
                                 arena_slice(arena, location->routing.supplied_by),
                                 !location->routing.disabled &&
                                     location->type != LOCATION_TYPE_TRANSIT,
                                 location->type == LOCATION_TYPE_SUPPLIER};
    *bucket = link;
}

static const struct supply_link *supply_find(const struct supply *supply, struct slice id)
{
    const struct supply_link *link = supply->buckets[hash64(id, 0) % SUPPLY_BUCKETS];
    while (link != NULL && !slice_equal(link->location_id, id)) {
        link = link->next;
    }
    return link;
}

bool supply_knows(const struct supply *supply, struct slice location_id)
{
    return supply_find(supply, location_id) != NULL;
}

bool supply_sells(const struct supply *supply, struct slice location_id)
{
    const struct supply_link *link = supply_find(supply, location_id);
    return link == NULL || link->sells;
}

size_t supply_chain(const struct supply *supply, struct slice location_id,
                    struct slice out[SUPPLY_CHAIN_MAX])
{
    size_t count = 0;
    for (const struct supply_link *link = supply_find(supply, location_id);
         link != NULL && link->supplier_id.size > 0 && count < SUPPLY_CHAIN_MAX;
         link = supply_find(supply, link->supplier_id)) {
        bool repeats = slice_equal(link->supplier_id, location_id);
        for (size_t i = 0; i < count; i++) {
            repeats |= slice_equal(link->supplier_id, out[i]);
        }
        if (repeats) {
            break;
        }
        out[count++] = link->supplier_id;
    }
    return count;
}

static bool supply_keeps_stock(const struct supply *supply, struct slice location_id)
{
    const struct supply_link *link = supply_find(supply, location_id);
    return link != NULL && link->sells && !link->vendor;
}

size_t supply_missing_levels(const struct supply *supply,
                             const struct inventory_level *levels, size_t count,
                             struct slice location_id, struct arena *arena,
                             const struct inventory_level **out_levels)
{
    struct supply listed = {0};
    struct buffer missing = {0};
    for (size_t i = 0; i < count; i++) {
        supply_add(&listed,
                   &(struct inventory_location){.location_id = levels[i].location_id},
                   arena);
    }
    for (size_t i = 0; i < count; i++) {
        struct slice chain[SUPPLY_CHAIN_MAX];
        size_t length = supply_chain(supply, levels[i].location_id, chain);
        for (size_t j = 0; j < length; j++) {
            bool wanted = location_id.size > 0 ? slice_equal(chain[j], location_id)
                                               : supply_keeps_stock(supply, chain[j]);
            if (wanted && !supply_knows(&listed, chain[j])) {
                const struct inventory_level level = {.sku_id = levels[i].sku_id,
                                                      .location_id = chain[j]};
                supply_add(&listed, &(struct inventory_location){.location_id = chain[j]},
                           arena);
                buffer_append(&missing, &level, sizeof level);
            }
        }
    }
    size_t size = missing.size;
    *out_levels = size > 0 ? arena_copy(arena, missing.data, size) : NULL;
    buffer_close(&missing);
    return size / sizeof **out_levels;
}
