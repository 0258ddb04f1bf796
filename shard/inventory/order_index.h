/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finding orders. Private to this directory.
 *
 * Open orders are in an index in memory, which is derived from their rows. An order that ends gets
 * terms in the ledger's index (feature level 3), for the entry with its last state. The ledger from
 * before the first of those is scanned.
 *
 * From level 4 on, every event of an ended order is indexed, and searches list it at its last one. It also
 * gets a term for its state, and one for its state and second of creation. The latter are consecutive
 * numbers instead of hashes, so a period is a range of the index, whenever its orders were written.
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

static inline bool order_state_ended(enum hold_state state)
{
    return state == HOLD_STATE_FULFILLED || state == HOLD_STATE_CANCELLED;
}

static inline bool order_event_ends(enum inventory_hold_event_kind kind)
{
    return kind == HOLD_EVENT_FULFILLED || kind == HOLD_EVENT_CANCELLED;
}

void order_index_init(struct order_index *index);
void order_index_close(struct order_index *index);
uint64_t order_index_bytes(const struct order_index *index);
/* After a hold has changed or was loaded. */
void order_index_follow(struct inventory *inventory, const struct hold_row *hold);
void order_index_remove(struct inventory *inventory, const struct hold_row *hold);
/* The entry being applied has an event of this ended order. */
void order_index_ended(struct inventory *inventory, const struct hold_row *hold);

/* The most selective term of an INVENTORY_QUERY_ORDER_SEARCH; of every order if `query` is NULL. */
uint64_t order_index_term(const struct inventory *inventory,
                          const struct inventory_query *query);
/* The first open order with the term and at least this sequence; NULL if there is none. */
const struct hold_row *order_index_next(const struct inventory *inventory, uint64_t term,
                                        uint64_t sequence);
/* The last one with at most this sequence. */
const struct hold_row *order_index_previous(const struct inventory *inventory,
                                            uint64_t term, uint64_t sequence);
uint64_t order_index_state_term(const struct inventory *inventory, enum hold_state ended);
uint64_t order_index_time_term(enum hold_state ended, int64_t create_ms);

/* order/order_archive.c. Reads the last event that the order had while it was ended. */
MUST_USE enum status order_last_ended(const struct inventory *inventory,
                                      struct inventory_hold_id id, struct arena *arena,
                                      struct inventory_hold_event *out);

/* query/order_search.c */
MUST_USE enum status order_search(const struct inventory *inventory,
                                  const struct inventory_query *query,
                                  struct arena *arena, struct inventory_answer *out);

#endif
