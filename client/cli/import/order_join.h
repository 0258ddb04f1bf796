/* SPDX-License-Identifier: Apache-2.0 */
/* Joins the rows of one order into a souk.v1.Order, or says why they are not a whole order. Pure. */
#ifndef SOUK_CLIENT_CLI_IMPORT_ORDER_JOIN_H
#define SOUK_CLIENT_CLI_IMPORT_ORDER_JOIN_H

#include "client/cli/import/order_row.h"

enum {
    /* More than an order can have, also if an export lists it twice with the parts of its kits. */
    ORDER_ROWS_MAX = 20000,
};

struct joined_order {
    const char *json;
    const char *open_skus; /* separated by line feeds */
    struct hash128 identity;
    int64_t version;
};

/* `rows` are one or more, in the order of their files, and may be reordered. Fails with INVALID. */
MUST_USE enum status order_join(struct order_row *rows, size_t count, struct arena *arena,
                                struct joined_order *out, struct problem *problem);

#endif
