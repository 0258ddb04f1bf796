/* SPDX-License-Identifier: Apache-2.0 */
/* Reading a shard's stored rows in the order of their keys. Private to this directory. */
#ifndef SOUK_SHARD_INVENTORY_STATE_WALK_H
#define SOUK_SHARD_INVENTORY_STATE_WALK_H

#include "shard/storage/key.h"
#include "shard/storage/store.h"

struct row_walk {
    struct store *store;
    enum status (*visit)(void *context, const struct key_state *key,
                         const struct store_cursor *row);
    void *context;
    /* If not NULL, only the rows under the range's first hash are read from the store, and the others from
     * these puts. The last put of a key counts. */
    const struct store_batch *rows;
};

/* Skips the archive under the range's first hash. Returns the first failure of `visit`, IO or CHECKSUM. */
MUST_USE enum status walk_rows(const struct row_walk *walk, struct key_range range);

static inline struct key_range walk_one_hash(uint64_t hash)
{
    return (struct key_range){.start = hash, .end = hash + 1};
}

#endif
