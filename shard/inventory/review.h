/* SPDX-License-Identifier: Apache-2.0 */
/* A walk over a shard's tracked SKUs by hash, for a review of the whole catalogue. */
#ifndef SOUK_SHARD_INVENTORY_REVIEW_H
#define SOUK_SHARD_INVENTORY_REVIEW_H

#include "shard/inventory/refusals.h"

/* The SKU is borrowed for the call. */
typedef void review_visit(void *context, const struct inventory_sku *sku,
                          struct refusal_sum refused);

/* Visits a bounded number of SKUs: those with a hash from `first` to `*out_last`. Refusals count from
 * `first_day` on. EPOCH_CHANGED: `first` is not this shard's. */
MUST_USE enum status inventory_review(const struct inventory *inventory, uint64_t first,
                                      int64_t first_day, review_visit *visit,
                                      void *context, uint64_t *out_last);

#endif
