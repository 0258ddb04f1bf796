/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The account paid for a deleted sub-profile's purchases, so it keeps their times, units and amounts (feature
 * level 4). The SKU's hash stays too, so that later returns find them. Private to this directory.
 */
#ifndef SOUK_SHARD_CUSTOMER_REDACT_H
#define SOUK_SHARD_CUSTOMER_REDACT_H

#include "shard/customer/customer.h"

enum {
    REDACT_TEXT_BYTES = sizeof CUSTOMER_REDACTED_SKU_PREFIX + 16,
};

/* The sku_id to store for a shop's event: redacted if it corrects an order of a deleted sub-profile. */
struct slice redact_sku_id(const struct customer_shard *shard,
                           const struct customer_event *event,
                           char out[REDACT_TEXT_BYTES]);
/* Stores a redacted copy of a purchase or correction for the account. */
void redact_store(struct customer_shard *shard, struct hash128 account,
                  const struct customer_event *event);
/* The same for all those of a sub-profile. It reads the store, and fails as the read of a cold row does. */
void redact_profile(struct customer_shard *shard, struct hash128 account,
                    struct hash128 profile);
/* Whether the account has the copy of this imported event of a sub-profile. */
bool redact_was_imported(const struct customer_shard *shard,
                         const struct customer_event *event);

#endif
