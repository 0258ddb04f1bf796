/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finding orders. Private to this directory.
 *
 * Open orders are in an index in memory, which is derived from their rows. An order that ends gets
 * terms in the ledger's index (feature level 3), for the entry with its last state. The ledger from
 * before the first of those is scanned.
 */
#ifndef SOUK_SHARD_INVENTORY_ORDER_INDEX_H
#define SOUK_SHARD_INVENTORY_ORDER_INDEX_H

#include "shard/inventory/allot.h"
#include "shard/inventory/hold.h"
#include "shard/inventory/term_sets.h"

struct order_index {
    struct map orders; /* by hold_row.sequence */
    struct term_sets term_sets;
    uint64_t bytes;
};

void order_index_init(struct order_index *index);
void order_index_close(struct order_index *index);
uint64_t order_index_bytes(const struct order_index *index);
/* After a hold has changed or was loaded. */
void order_index_follow(struct inventory *inventory, const struct hold_row *hold);
void order_index_remove(struct inventory *inventory, const struct hold_row *hold);
/* The entry being applied has the hold's FULFILLED or CANCELLED event. */
void order_index_ended(struct inventory *inventory, const struct hold_row *hold);

/* The most selective term of an INVENTORY_QUERY_ORDER_SEARCH; of every order if `query` is NULL. */
uint64_t order_index_term(const struct inventory *inventory,
                          const struct inventory_query *query);
/* The first open order with the term and at least this sequence; NULL if there is none. */
const struct hold_row *order_index_next(const struct inventory *inventory, uint64_t term,
                                        uint64_t sequence);

/* query/order_search.c */
MUST_USE enum status order_search(const struct inventory *inventory,
                                  const struct inventory_query *query,
                                  struct arena *arena, struct inventory_answer *out);

#endif
