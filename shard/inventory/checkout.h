/* SPDX-License-Identifier: Apache-2.0 */
/* What people are paying for: their open holds, and the orders that their customer shard has not confirmed yet. */
#ifndef SOUK_SHARD_INVENTORY_CHECKOUT_H
#define SOUK_SHARD_INVENTORY_CHECKOUT_H

#include "shard/inventory/inventory.h"

enum {
    CHECKOUT_PEOPLE_MAX = 64,
    CHECKOUT_BUYERS_MAX = 32,
    CHECKOUT_SKUS_MAX = 50,
};

struct checkout {
    /* The request. */
    struct slice owner;
    const uint64_t *buyers; /* routing hashes of the person's actors */
    uint32_t buyer_count;
    /* The response. A full list may be incomplete. */
    const uint64_t *sku_hashes;
    uint32_t sku_count;
};

struct checkout_list {
    struct checkout *people;
    uint32_t count;
};

/* Writes the SKUs of the person's holds that this shard coordinates, and returns their number. */
uint32_t inventory_checkout(const struct inventory *inventory,
                            const struct checkout *person,
                            uint64_t out_skus[CHECKOUT_SKUS_MAX]);

#endif
