/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An actor's newest impression events, for frequency caps. They are kept apart from the evidence,
 * which they would otherwise displace, and like it are rebuilt from the stored events.
 */
#ifndef SOUK_SHARD_CUSTOMER_IMPRESSIONS_H
#define SOUK_SHARD_CUSTOMER_IMPRESSIONS_H

#include "shard/customer/customer.h"

struct customer_row;

enum {
    CUSTOMER_IMPRESSIONS_MAX = 1024,
};

struct customer_impression {
    uint64_t sku_hash;
    int64_t at_ms;
};

/* Those after `after_ms`, by SKU hash, in the arena. None without consent to personalization.
 * TOO_LARGE. */
MUST_USE enum status
customer_impressions(const struct customer_shard *shard, struct hash128 customer,
                     int64_t after_ms, struct arena *arena,
                     const struct customer_impression **out_impressions,
                     uint32_t *out_count);

/* For this directory. */
void impressions_add(struct customer_shard *shard, struct customer_row *row,
                     struct customer_impression impression);
void impressions_merge(struct customer_shard *shard, struct customer_row *row,
                       const struct customer_row *from);
void impressions_clear(struct customer_shard *shard, struct customer_row *row);

#endif
