/* SPDX-License-Identifier: Apache-2.0 */
/*
 * SKU shards are never purged, so a redemption stores neither a customer's id nor their
 * pseudonym. It stores a buyer key, derived from the pseudonym and the creation time of the
 * profile. Only the profile leads from one to the other: after an erasure the key names nobody,
 * and a new profile under the same id has another key.
 *
 * A key keeps 32 bits of the pseudonym, which select the shard and a few of its rows.
 */
#ifndef SOUK_SHARD_PRICE_BUYER_H
#define SOUK_SHARD_PRICE_BUYER_H

#include "shard/customer/customer.h"
#include "shard/inventory/prices.h"

struct hash128 buyer_key(struct hash128 pseudonym, int64_t profile_create_ms);

/* A customer's key, and those of the accounts that were merged into theirs. */
struct buyer_keys {
    struct hash128 own; /* zero without a profile */
    uint32_t merged_count;
    struct hash128 merged[PERSONA_ACCOUNTS_MAX];
    struct hash128
        owner; /* the pseudonym of the account that this one was merged into; else zero */
    struct slice customer_id; /* empty if the shard does not have it */
};
/* On the customer's shard. A sub-profile stands for its customer. TOO_LARGE, CHECKSUM. */
MUST_USE enum status buyer_keys_of(const struct customer_shard *shard,
                                   struct hash128 customer, struct arena *arena,
                                   struct buyer_keys *out_keys);

/* On the shard of customer_hash(buyer). The id is in the arena, and empty if no profile has this
 * key. TOO_LARGE. */
MUST_USE enum status buyer_resolve(const struct customer_shard *shard,
                                   struct hash128 buyer, struct arena *arena,
                                   struct slice *out_customer_id);

#endif
