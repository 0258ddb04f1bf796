/* SPDX-License-Identifier: Apache-2.0 */
/* Whose the incoming units of a level are, as a client can list them. */
#ifndef SOUK_TESTS_MODEL_TRANSFER_MODEL_H
#define SOUK_TESTS_MODEL_TRANSFER_MODEL_H

#include "tests/unit/inventory/shop.h"

enum {
    TRANSFER_DELIVERIES = 3, /* "r0" to "r2" */
    TRANSFER_LOTS = 3,       /* "x", "y" and the unnamed one */
    TRANSFER_SERIALS = 64,   /* one character each, from '0' on */
};

struct transfer_units {
    int64_t lots[TRANSFER_LOTS];
    uint64_t serials[TRANSFER_LOTS]; /* a bit for each */
};

struct transfer_view {
    struct transfer_units incoming;
    struct transfer_units deliveries[TRANSFER_DELIVERIES];
};

/* Of a level such as "B@L1" that keeps lots. Fails the test unless its deliveries have only incoming
 * units, and none of them twice. */
struct transfer_view transfer_look(struct shop *shop, const char *level);

#endif
