/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The stored rows of a shard whose log time ran ahead, as they would be had it stopped at `now_ms`.
 * A profile keeps its create time, which is part of the key that names its redemptions. For a
 * store that no replica has open.
 */
#ifndef SOUK_SHARD_CUSTOMER_REWIND_H
#define SOUK_SHARD_CUSTOMER_REWIND_H

#include "shard/storage/store.h"

struct customer_rewind {
    int64_t now_ms;
    int64_t evicted_before_ms;
};

/* Of the shard whose range begins at this hash. CHECKSUM, VERSION, IO. */
MUST_USE enum status customer_rewind_init(struct customer_rewind *rewind,
                                          struct store *store, uint64_t range_first,
                                          int64_t now_ms);
/* Adds the row's changes to the batch. CHECKSUM, VERSION. */
MUST_USE enum status customer_rewind_row(const struct customer_rewind *rewind,
                                         struct slice key, struct slice value,
                                         struct store_batch *batch);

#endif
