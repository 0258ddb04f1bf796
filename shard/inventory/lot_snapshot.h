/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The lots and serial numbers of one level, as a count or an import states them (feature level 4). A snapshot is a
 * run of entries, which add up. Commands and the rows of open counts store it.
 */
#ifndef SOUK_SHARD_INVENTORY_LOT_SNAPSHOT_H
#define SOUK_SHARD_INVENTORY_LOT_SNAPSHOT_H

#include "shard/base/buffer.h"
#include "shard/inventory/types.h"

enum {
    LOT_SNAPSHOT_BUCKETS = STOCK_BUCKET_INCOMING + 1,
    LOT_SNAPSHOT_ENTRIES_MAX = 20000,
    LOT_SNAPSHOT_BYTES_MAX = 512 * 1024,
};

struct lot_snapshot_entry {
    struct slice lot;
    struct slice serial;
    int64_t expire_ms;                     /* 0: not stated */
    int64_t buckets[LOT_SNAPSHOT_BUCKETS]; /* as in a level */
};

void lot_snapshot_append(struct buffer *out, struct lot_snapshot_entry entry);
/* Takes the first entry off `rest`, and borrows from it. Returns false at the end, or if it is malformed. */
bool lot_snapshot_next(struct slice *rest, struct lot_snapshot_entry *out);
/* Appends the entries of `earlier` that `later` does not replace. An entry replaces its serial number or, without
 * one, its whole lot. Returns the on_hand of those that it replaces. */
int64_t lot_snapshot_keep(struct buffer *out, struct slice earlier, struct slice later);
/* Appends the snapshot, with an entry for the part of `on_hand` that it leaves unnamed. */
void lot_snapshot_complete(struct buffer *out, struct slice snapshot, int64_t on_hand);
/* Adds a signed change of on_hand, and the lot's expiry in case it runs out. To bound the size,
 * it first leaves out serial numbers, and then new lots. */
void lot_snapshot_add_change(struct buffer *changes, struct inventory_trace trace,
                             int64_t expire_ms, int64_t delta);

#endif
