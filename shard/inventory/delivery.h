/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Expected deliveries (feature level 3), as other modules read them. A delivery dates some units of
 * a level's `incoming`, and exists while it has open units:
 *
 *     incoming >= the open units of the level's deliveries
 *
 * One that is overdue promises nothing. `now_ms` is the reader's time; log time counts if it is later.
 */
#ifndef SOUK_SHARD_INVENTORY_DELIVERY_H
#define SOUK_SHARD_INVENTORY_DELIVERY_H

#include "shard/inventory/inventory.h"

enum {
    DELIVERIES_OF_LEVEL_MAX = 256,
    DELIVERIES_OF_REFERENCE_MAX = 10000, /* in one shard */
    DELIVERY_LIST_BYTES_MAX = 32 << 10,  /* of a packing list */
};

/* Deliveries that were expected before the result are overdue. From level 4 on, one has 24 hours,
 * so that a date lasts through its day in any time zone. */
static inline int64_t delivery_due_from_ms(int64_t now_ms, bool level_4)
{
    return level_4 ? now_ms - INT64_C(24) * 60 * 60 * 1000 + 1 : now_ms;
}

/* Where a delivery's units get their lots. */
struct delivery_origin {
    bool transfer;    /* they had them before it was made */
    struct slice lot; /* then its packing list (packing_list.h) */
};

struct delivery_listed {
    struct slice sku_id;
    struct slice location_id;
    struct slice reference;
    struct inventory_delivery delivery;
    struct delivery_origin origin;
};

/* An empty filter matches all. */
struct delivery_query {
    struct slice sku_id;
    struct slice location_id;
    struct slice reference;
    uint32_t page_size;
    struct slice page_token;
};

struct delivery_page {
    const struct delivery_listed *found;
    uint32_t count;
    struct slice next_token; /* empty at the end; a page before that may be empty */
};

/* By SKU hash, location, time and reference. The ids are borrowed until the next entry.
 * NOT_FOUND: no such SKU. */
MUST_USE enum status inventory_deliveries(const struct inventory *inventory,
                                          const struct delivery_query *query,
                                          struct arena *arena, struct delivery_page *out);

/* When deliveries cover all that the hold waits for at a level. 0: they do not, or it does not wait. */
int64_t inventory_hold_promise(const struct inventory *inventory,
                               struct inventory_hold_id id, struct slice sku_id,
                               struct slice location_id, int64_t now_ms);

/* A hold's line that ships together with others, as the parts of a kit do. */
struct delivery_part {
    struct inventory_hold_id hold_id;
    struct slice sku_id;
    struct slice location_id;
    int64_t ready; /* its open units if none of them waits; else 0 */
    int64_t not_before_ms;
};

/* The first time from `not_before_ms` on at which it has all its units, unexpired; 0: none is known. */
int64_t inventory_part_promise(const struct inventory *inventory,
                               const struct delivery_part *part, int64_t now_ms);

#endif
