/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a shard knows about the past of its rows (feature level 3), and the fence that a restore
 * or a recovery puts on stream sources.
 */
#ifndef SOUK_SHARD_INVENTORY_HERITAGE_H
#define SOUK_SHARD_INVENTORY_HERITAGE_H

#include "shard/base/buffer.h"
#include "shard/base/hash.h"
#include "shard/base/status.h"
#include "shard/storage/key.h"

struct store;
struct store_batch;

/* All zero has no row. */
struct heritage {
    /* The rows come from another cluster, which may have acknowledged more than they hold. */
    bool restored;
    bool scoped; /* bound warehouses have key spaces of their own by now */
    /* The latest time of a request that was remembered before that; 0: there was none. */
    int64_t unscoped_until_ms;
};

void heritage_encode(struct buffer *out, const struct heritage *heritage);
/* CHECKSUM, VERSION. */
MUST_USE enum status heritage_decode(struct slice value, struct heritage *out);

struct inventory;

struct restored_shard {
    struct key_range range;
    bool behind; /* it may lack writes that came before what other shards have */
};

/*
 * Marks the stored rows of all SKU shards as restored, and moves each source's position back
 * to where every shard has all its updates. Reads the store and adds the changes to `batch`.
 */
MUST_USE enum status inventory_fence(struct store *store,
                                     const struct restored_shard *shards, size_t count,
                                     struct store_batch *batch);

/* Gives each shard that is behind the newest row of every location. Reads and writes likewise. */
MUST_USE enum status inventory_spread_locations(struct store *store,
                                                const struct restored_shard *shards,
                                                size_t count, uint64_t hash_seed,
                                                struct store_batch *batch);
/* Whether this is the key of a row that the two functions above read or write. */
bool inventory_fence_uses(struct slice bytes);

#endif
