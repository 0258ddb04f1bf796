/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/inventory/update_id.h"

#include "shard/inventory/inventory_private.h"
#include "shard/inventory/order.h"

static uint64_t update_id_mark(struct update_id update)
{
    static const uint64_t seed = 0x7570646174656964U;
    return hash64(update.location_id, seed) | 1;
}

static bool update_id_has(const struct inventory *inventory, struct update_id update,
                          uint64_t id)
{
    const struct inventory_hold_id key = {.anchor = update.sku_hash, .unique = id};
    return requests_find(inventory, requests_tombstone_id(key, update_id_mark(update))) !=
           NULL;
}

static void update_id_put(struct inventory *inventory, struct update_id update,
                          uint64_t id)
{
    const struct inventory_hold_id key = {.anchor = update.sku_hash, .unique = id};
    order_mark(inventory, key, update_id_mark(update), slice_from_string(""));
}

/* The id that is remembered once `count` updates of the group have applied. */
static uint64_t update_id_tally(struct update_id update, uint32_t count)
{
    return hash_mix(hash_mix(update.group_id) + count);
}

bool update_id_known(const struct inventory *inventory, struct update_id update)
{
    return update.id != 0 && state_owns(inventory, update.sku_hash) &&
           (update_id_has(inventory, update, update.id) ||
            (update.group_size > 0 &&
             update_id_has(inventory, update,
                           update_id_tally(update, update.group_size))));
}

void update_id_remember(struct inventory *inventory, struct update_id update)
{
    if (update.id == 0 || !state_level_4(inventory)) {
        return;
    }
    update_id_put(inventory, update, update.id);
    uint32_t known = 0, unknown = update.group_size;
    while (known + 1 < unknown) {
        const uint32_t middle = known + (unknown - known) / 2;
        *(update_id_has(inventory, update, update_id_tally(update, middle)) ? &known
                                                                            : &unknown) =
            middle;
    }
    if (unknown > 0) {
        update_id_put(inventory, update, update_id_tally(update, unknown));
    }
}
