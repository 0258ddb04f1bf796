/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The puts and deletes of a batch as a sorted store wants them: by key, and of each key only
 * the last. Rows change in no order, since their keys are hashes, and often more than once.
 * Pure; one thread.
 *
 * Least-significant-digit radix sort (Knuth, TAOCP 3, 5.2.5) by the first bytes of the keys,
 * which nearly always decide and are kept side by side; only ties are compared whole.
 */
#ifndef SOUK_SHARD_STORAGE_STORE_ORDER_H
#define SOUK_SHARD_STORAGE_STORE_ORDER_H

#include "shard/storage/store.h"

struct store_order_item;

struct store_order {
    const struct store_batch *batch;
    struct store_order_item *items;
    size_t count;
    size_t next;
    size_t sorted; /* items before this one have their final place */
};

/* Takes the puts and deletes from *position up to the first change of another kind, where it
 * leaves *position. The batch, of at most STORE_BATCH_BYTES_MAX, is borrowed until close. */
void store_order_init(struct store_order *order, const struct store_batch *batch,
                      size_t *position);
void store_order_close(struct store_order *order);
/* Keys ascend strictly; false at the end. */
bool store_order_next(struct store_order *order, struct store_change *out_change);

#endif
