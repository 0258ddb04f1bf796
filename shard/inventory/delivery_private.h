/* SPDX-License-Identifier: Apache-2.0 */
/* The rows of deliveries (delivery.h). They are in side tables, so other levels pay nothing. */
#ifndef SOUK_SHARD_INVENTORY_DELIVERY_PRIVATE_H
#define SOUK_SHARD_INVENTORY_DELIVERY_PRIVATE_H

#include "shard/base/digest_part.h"
#include "shard/base/encode.h"
#include "shard/base/list.h"
#include "shard/inventory/allot.h"
#include "shard/inventory/delivery.h"
#include "shard/inventory/table.h"

struct level_change;
struct level_row;

struct delivery_reference {
    struct table_node node; /* its text lies behind the struct */
    struct list rows;       /* in no order */
    uint32_t count;
};

struct delivery_row {
    struct level_row *level;
    struct delivery_reference *reference;
    struct list of_reference;
    struct inventory_delivery view;
    struct delivery_origin origin; /* its lot follows the struct */
};

struct delivery_sku {
    struct table_node node;     /* borrows the SKU's id */
    struct delivery_row **rows; /* by location, time and reference */
    size_t count;
    size_t capacity;
};

struct deliveries {
    struct table skus;
    struct table references;
};

/* The deliveries of a level, earliest first; valid until one is added or removed. */
struct delivery_span {
    struct delivery_row *const *rows;
    size_t count;
};

static inline int64_t delivery_open(const struct delivery_row *row)
{
    return row->view.quantity - row->view.received;
}

/* --- delivery_table.c ---------------------------------------------------------------------- */
void deliveries_init(struct inventory *inventory);
void deliveries_close(struct inventory *inventory);
/* The first row that is not before this place. */
size_t delivery_place(const struct delivery_sku *sku, struct slice location_id,
                      int64_t expected_ms, struct slice reference);
/* `level` may be NULL in these two. */
struct delivery_span delivery_span(const struct inventory *inventory,
                                   const struct level_row *level);
struct delivery_row *delivery_find(const struct inventory *inventory,
                                   const struct level_row *level, struct slice reference);
struct delivery_reference *delivery_reference_find(const struct inventory *inventory,
                                                   struct slice reference);
/* The open units that are expected at `from_ms` or later. */
wide delivery_units(const struct inventory *inventory, const struct level_row *level,
                    int64_t from_ms);
/* Adds, replaces or, if it has no open units, removes the delivery. `reference` may be a row's own. */
void delivery_store(struct inventory *inventory, struct level_row *level,
                    struct slice reference, struct inventory_delivery view,
                    struct delivery_origin origin);
/* After the row's level. */
MUST_USE enum status delivery_load(struct inventory *inventory,
                                   const struct key_state *key, struct slice value);
uint64_t deliveries_digest(const struct inventory *inventory, struct digest_part part);

/* --- delivery_change.c --------------------------------------------------------------------- */
void delivery_put(struct inventory *inventory,
                  const struct inventory_delivery_change *command, struct arena *arena,
                  struct inventory_outcome *out);
/* DELIVERY_RECEIVE and DELIVERY_CANCEL. */
void delivery_end(struct inventory *inventory,
                  const struct inventory_delivery_change *command, struct arena *arena,
                  struct inventory_outcome *out);
/* The same for a whole reference. */
void delivery_end_all(struct inventory *inventory,
                      const struct inventory_delivery_change *command,
                      struct arena *arena, struct inventory_outcome *out);
/* Before another change takes so many units out of `incoming`: chooses them, and appends them to the
 * packing list `taken`. Those of deliveries count as received. */
void delivery_follow(struct inventory *inventory, struct level_row *level, int64_t units,
                     const struct level_change *change, struct buffer *taken);

/* --- delivery_promise.c -------------------------------------------------------------------- */
/* By how much preorders through the channel may exceed the backorder limit. */
wide delivery_preorder_limit(const struct level_row *level, struct slice channel,
                             int64_t now_ms);
/* When a new line of so many units, which are not all in stock, could ship; 0: not known. */
int64_t delivery_promise(const struct level_row *level, struct slice channel, wide units,
                         int64_t now_ms);
/* The same for a line that ships no earlier than `not_before_ms`, and may be in stock. */
int64_t delivery_promise_from(const struct level_row *level, struct slice channel,
                              wide units, int64_t now_ms, int64_t not_before_ms);
/* Is the first of two promises the better one? */
static inline bool delivery_sooner(int64_t promise_ms, int64_t than_ms)
{
    return promise_ms != 0 && (than_ms == 0 || promise_ms < than_ms);
}

/* Stages every row again, for inventory_copy_activity. */
void deliveries_stage_all(struct inventory *inventory);

#endif
