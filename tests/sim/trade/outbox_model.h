/* SPDX-License-Identifier: Apache-2.0 */
/* What other systems say of their orders, and what the books must then show. It shares no code with the shard. */
#ifndef SOUK_TESTS_SIM_TRADE_OUTBOX_MODEL_H
#define SOUK_TESTS_SIM_TRADE_OUTBOX_MODEL_H

#include "souk/v1/order.pb-c.h"
#include "tests/sim/trade/trade_private.h"

enum {
    OUTBOX_SCARCE =
        2, /* this SKU has one unit at each location, so most of its lines wait; they never ship */
    OUTBOX_KIT = 3, /* one of the first SKU and two of the second */
    OUTBOX_VERSIONS = 8,
};

enum outbox_reporter {
    OUTBOX_SHOP,
    OUTBOX_WAREHOUSE,
    OUTBOX_TILL,
    OUTBOX_REPORTERS
};

struct outbox_order {
    uint64_t
        number; /* if it is even, the shop is the only reporter, and states counters alone */
    uint64_t seed;
    struct inventory_hold_id cart; /* of one unit at the first level; {0, 0}: none */
    struct inventory_hold_id id;
    uint64_t newest[OUTBOX_REPORTERS]; /* acknowledged versions */
};

struct outbox_level {
    int64_t gone, committed, damaged, waiting;
};

struct outbox_books {
    struct outbox_level levels[OUTBOX_KIT][TRADE_LOCATIONS];
    int64_t paid, refunded; /* in cents */
};

extern const char *const outbox_skus[OUTBOX_KIT + 1];

Souk__V1__Order *outbox_version(const struct outbox_order *order,
                                enum outbox_reporter reporter, uint64_t version,
                                struct arena *arena);
/* Adds the effects of the order's newest versions. */
void outbox_expect(const struct outbox_order *order, struct outbox_books *books);
unsigned outbox_buyer_of(const struct outbox_order *order, uint64_t version);

#endif
