/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Turns the stored rows of a SKU shard into those of its two halves. Most rows are keyed by hash
 * and stay as they are. The rest:
 *
 *     rows of the whole shard   are copied to the upper half: cursors of imports and streams,
 *                               open counts, floors, sequences
 *     locations                 get a copy in the half that is not their home
 *     idempotency keys          go to the half of their routing key
 *     holds across the cut      become cross-shard holds, whatever state they are in
 *     the ledger                stays under the parent's id (shard/storage/ancestry.h)
 *
 * No stock moves. Replicas with the same state get the same halves.
 *
 * Idempotency keys and holds can exceed any batch, so they may be written early, in stages. The frozen
 * parent still loads after any stage, and a conversion that starts again skips what is done.
 */
#ifndef SOUK_SHARD_INVENTORY_SPLIT_H
#define SOUK_SHARD_INVENTORY_SPLIT_H

#include "shard/storage/key.h"
#include "shard/storage/store.h"

struct inventory;

struct split_stages {
    /* Writes the batch, in order but not necessarily durably. NULL: everything goes into one batch. */
    enum status (*write)(void *context, struct store_batch *batch);
    void *context;
    size_t bytes; /* a stage ends after so many */
};

struct inventory_split {
    struct store *store; /* has all of the parent's state, which no longer changes */
    uint64_t hash_seed;
    struct key_range range; /* the parent's */
    uint64_t cut;           /* the first hash of the upper half */
    struct split_stages stages;
    /* Optional, from inventory_copy_activity. It saves a scan of the store, and the converted holds are added to it. */
    struct store_batch *activity;
};

/* Changes the store only through `stages`. CHECKSUM, VERSION, IO. */
MUST_USE enum status inventory_split(const struct inventory_split *split,
                                     struct store_batch *batch);

/*
 * Loading a large catalogue takes many seconds, so a running node divides the parent's memory instead:
 *
 *     inventory_copy_activity   encodes all rows but SKUs, levels, aliases, products and those of the whole shard
 *     inventory_divide          moves the first four, and their index; it may run beside inventory_split
 *     inventory_load_half       loads the rest, once the conversion is written
 *
 * The parent's memory must equal the store. The halves then equal those that inventory_load gives.
 */
void inventory_copy_activity(struct inventory *parent, struct store_batch *out_activity);
/* Frees the parent. The halves are new, and their sinks are not told of the SKUs. */
void inventory_divide(struct inventory *parent, struct inventory *const halves[2]);
/* Without `activity`, it is inventory_load. */
MUST_USE enum status inventory_load_half(struct inventory *inventory,
                                         const struct store_batch *activity);

/* The log index below which the stored shard with this range needs no ledger. */
MUST_USE enum status inventory_stored_floor(struct store *store, struct key_range range,
                                            uint64_t *out_index);

#endif
