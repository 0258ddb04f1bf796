/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The index of the ledger (feature level 2): which log entries mention a reference, a lot, a
 * serial number or a shipped order. Its rows are log-order rows above LEDGER_INDEX_BASE, so
 * snapshots and backups carry them with the ledger. A key holds 47 bits of the term's hash and
 * 48 bits of the log index; readers filter out what a collision adds.
 */
#ifndef SOUK_SHARD_INVENTORY_LEDGER_INDEX_H
#define SOUK_SHARD_INVENTORY_LEDGER_INDEX_H

#include "shard/inventory/types.h"
#include "shard/storage/key.h"

struct inventory;

#define LEDGER_INDEX_BASE (UINT64_C(1) << 63)

enum ledger_term_kind {
    LEDGER_TERM_REFERENCE = 1,
    LEDGER_TERM_LOT = 2,
    LEDGER_TERM_SERIAL = 3,
    LEDGER_TERM_ORDER = 4,
    /* Level 3; order_index.h. */
    LEDGER_TERM_ORDERS = 5,
    LEDGER_TERM_ORDER_REFERENCE = 6,
    LEDGER_TERM_ORDER_SKU = 7,
    LEDGER_TERM_ORDER_LOCATION = 8,
};

uint64_t ledger_term(const struct inventory *inventory, enum ledger_term_kind kind,
                     struct slice text);
/* Level 5. It is the same for any case of the name. */
uint64_t ledger_term_of_lot(const struct inventory *inventory, struct slice name);
uint64_t ledger_term_of_order(const struct inventory *inventory,
                              struct inventory_hold_id id);
struct key_order ledger_index_key(const struct inventory *inventory, uint64_t term,
                                  uint64_t index);
/* The entry being applied mentions the term. */
void ledger_index_add(struct inventory *inventory, uint64_t term);

/* With each flush: deletes some of the stored rows that point into the deleted ledger. */
struct store_batch;
void ledger_index_sweep(struct inventory *inventory, struct store_batch *batch);

struct ledger_search {
    uint64_t term;
    uint64_t from; /* the first log index to consider, in either direction */
    bool descending;
    uint64_t *found; /* log indexes, in that order */
    uint32_t capacity;
    uint32_t count;
};
/* Reads the store; never in apply. */
MUST_USE enum status ledger_index_find(const struct inventory *inventory,
                                       struct ledger_search *search);
/* Finds the lowest term in [low, high) that the index has, or the highest. NOT_FOUND: there is none. */
MUST_USE enum status ledger_index_find_term(const struct inventory *inventory,
                                            uint64_t low, uint64_t high, bool highest,
                                            uint64_t *out_term);

#endif
