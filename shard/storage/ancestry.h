/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The retired shards whose log-order rows a shard still reads. A split copies no ledger: the
 * parent's rows stay under its id and never change again, and all its descendants on a node
 * share them. A child's log continues its parent's, so a log index names one shard of the line.
 *
 *     'o' be64(shard) be64(0) be32(1) = version u8 | count varint | (shard, end): varints
 */
#ifndef SOUK_SHARD_STORAGE_ANCESTRY_H
#define SOUK_SHARD_STORAGE_ANCESTRY_H

#include "shard/base/encode.h"
#include "shard/storage/key.h"
#include "shard/storage/store.h"

enum {
    ANCESTRY_MAX = 10,    /* halvings of the hash space down to the narrowest SKU shard */
    SHARD_BOUNDS_OWN = 2, /* a shard's log-order rows, and its range of the table */
};

/* Oldest first, so ids and ends ascend. Zeroed: no split made the shard. */
struct ancestry {
    uint32_t count;
    struct ancestor {
        uint64_t shard_id;
        uint64_t end_index; /* its entries are below this one */
    } ancestors[ANCESTRY_MAX];
};

struct wire;
/* Reading fails unless the bytes are an ancestry that this shard can have. */
void ancestry_wire(struct wire *wire, uint64_t shard_id, struct ancestry *ancestry);

/* `snapshot` may be NULL. CHECKSUM, VERSION, IO. */
MUST_USE enum status ancestry_read(struct store *store,
                                   const struct store_snapshot *snapshot,
                                   uint64_t shard_id, struct ancestry *out);
void ancestry_put(struct store_batch *batch, uint64_t shard_id,
                  const struct ancestry *ancestry);

/* NULL: the shard is no ancestor. */
const struct ancestor *ancestry_find(const struct ancestry *ancestry, uint64_t shard_id);

/* All rows that a copy of a shard has. */
struct shard_rows {
    uint64_t shard_id;
    enum key_table table;
    struct key_range range;
    const struct ancestry *ancestry;
};
/* One of their ancestry->count + SHARD_BOUNDS_OWN key ranges, which ascend. */
void shard_bounds(const struct shard_rows *rows, unsigned number, struct buffer *start,
                  struct buffer *end);

#endif
