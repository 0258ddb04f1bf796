/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The ids that senders give to the updates of streams (feature level 4). They are records of the
 * idempotency window, and so are stored, split, limited and forgotten with it.
 */
#ifndef SOUK_SHARD_INVENTORY_UPDATE_ID_H
#define SOUK_SHARD_INVENTORY_UPDATE_ID_H

#include "shard/inventory/types.h"

struct inventory;

struct update_id {
    uint64_t id; /* 0: the update has none, and is never a repeat */
    uint64_t sku_hash;
    struct slice location_id; /* empty for a catalogue update */
    /* At most group_size updates of a group apply, whatever their ids. 0: it is in no group. */
    uint64_t group_id;
    uint32_t group_size;
};

bool update_id_known(const struct inventory *inventory, struct update_id update);
void update_id_remember(struct inventory *inventory, struct update_id update);

#endif
