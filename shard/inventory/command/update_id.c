/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/inventory/update_id.h"

#include "shard/inventory/inventory_private.h"
#include "shard/inventory/order.h"

static uint64_t update_id_mark(struct update_id update)
{
    static const uint64_t seed = 0x7570646174656964U;
    return hash64(update.location_id, seed) | 1;
}

static struct inventory_hold_id update_id_key(struct update_id update)
{
    return (struct inventory_hold_id){.anchor = update.sku_hash, .unique = update.id};
}

bool update_id_known(const struct inventory *inventory, struct update_id update)
{
    return update.id != 0 && state_owns(inventory, update.sku_hash) &&
           requests_find(inventory, requests_tombstone_id(update_id_key(update),
                                                          update_id_mark(update))) !=
               NULL;
}

void update_id_remember(struct inventory *inventory, struct update_id update)
{
    if (update.id != 0 && state_level_4(inventory)) {
        order_mark(inventory, update_id_key(update), update_id_mark(update),
                   slice_from_string(""));
    }
}
