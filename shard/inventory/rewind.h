/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The stored rows of a shard whose log time ran ahead, as they would be had it stopped at `now_ms`.
 * Later times become `now_ms`, which keeps their order. A hold that was created later keeps its
 * TTL. For a store that no replica has open.
 */
#ifndef SOUK_SHARD_INVENTORY_REWIND_H
#define SOUK_SHARD_INVENTORY_REWIND_H

#include "shard/storage/key.h"
#include "shard/storage/store.h"

struct inventory_rewind *inventory_rewind_new(struct key_range range, uint64_t hash_seed,
                                              int64_t now_ms);
void inventory_rewind_free(struct inventory_rewind *rewind);
/* Takes a row of the range, or any log-order row, and adds its changes to the batch.
 * CHECKSUM, VERSION. */
MUST_USE enum status inventory_rewind_row(struct inventory_rewind *rewind,
                                          struct slice key, struct slice value,
                                          struct store_batch *batch);

#endif
