/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the lots and serial numbers that are in stock (feature level 3). */
#ifndef SOUK_SHARD_INVENTORY_LOT_H
#define SOUK_SHARD_INVENTORY_LOT_H

#include "shard/inventory/inventory.h"

/* The units of one lot at one location, the unit with one serial number, or a blocked lot that is not in stock. */
struct inventory_lot {
    struct slice sku_id;
    struct slice location_id;
    struct slice lot; /* empty: the unnamed one */
    struct slice serial;
    int64_t expire_ms;                          /* 0: never */
    int64_t buckets[STOCK_BUCKET_INCOMING + 1]; /* as in a level */
    struct slice block_reason;                  /* empty: it is not blocked */
};

/* A position in the list: after the row with these keys. Without ids, before the SKU's first row. */
struct lot_cursor {
    uint64_t sku_hash;
    struct slice location_id;
    int64_t expire_ms;
    struct slice name; /* of the lot, or the serial number */
};

/* Empty members select everything. */
struct lot_query {
    struct slice sku_id;
    struct slice location_id;
    struct slice lot;
    int64_t expire_before_ms;
    bool serials; /* lists serial numbers instead of lots */
    bool blocked;
    uint32_t page_size;
    struct lot_cursor cursor;
};

/* Borrows from the shard. */
struct lot_page {
    struct inventory_lot *rows; /* the caller's, with room for page_size */
    uint32_t count;
    bool more; /* `next` is set; it may lie in the next shard */
    struct lot_cursor next;
};

/* The work is bounded, so a page can be short or empty and have `more`. EPOCH_CHANGED if the cursor is
 * not in this shard; NOT_FOUND for an unknown SKU. */
MUST_USE enum status inventory_lots_list(const struct inventory *inventory,
                                         const struct lot_query *query,
                                         struct lot_page *page);

#endif
