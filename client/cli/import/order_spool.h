/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Groups rows by their order, wherever they are in the files. The rows go to a temporary file without a name, each
 * with the place of its order's previous row. Memory has one entry for each order.
 */
#ifndef SOUK_CLIENT_CLI_IMPORT_ORDER_SPOOL_H
#define SOUK_CLIENT_CLI_IMPORT_ORDER_SPOOL_H

#include <stdio.h>

#include "client/cli/import/order_row.h"
#include "shard/base/hash_table.h"

struct spooled_order {
    uint64_t key; /* this and the next are its identity */
    uint64_t check;
    int64_t order_ms;
    uint64_t last_place; /* of its last row; a place is never 0 */
    bool waits;          /* this and the next: true of any of its rows */
    bool partly_served;
};

/* Zeroed is empty. */
struct order_spool {
    FILE *file;
    size_t size;
    struct hash_table orders;
    char *bytes; /* set by order_spool_finish, as is the next */
    const struct spooled_order *
        *sorted; /* orders.count of them, in the order of sending */
};

/* A row that is not identified becomes an order of its own. */
MUST_USE enum status order_spool_add(struct order_spool *spool,
                                     const struct order_row *row,
                                     struct problem *problem);
/* Ends the adding, and allows the next two. */
MUST_USE enum status order_spool_finish(struct order_spool *spool,
                                        struct problem *problem);
/* Returns the place of the order's previous row, or 0. The texts last as long as the spool. */
uint64_t order_spool_read(const struct order_spool *spool, uint64_t place,
                          struct order_row *out);
bool order_spool_has(const struct order_spool *spool, struct hash128 identity);
/* Leaves the spool empty. */
void order_spool_close(struct order_spool *spool);

#endif
