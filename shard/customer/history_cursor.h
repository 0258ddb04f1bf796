/* SPDX-License-Identifier: Apache-2.0 */
/* Where a history is stored: what read.c shares with the other readers. */
#ifndef SOUK_SHARD_CUSTOMER_HISTORY_CURSOR_H
#define SOUK_SHARD_CUSTOMER_HISTORY_CURSOR_H

#include "shard/customer/customer_private.h"
#include "shard/storage/store.h"

/* The ordinal after the last event of the row, which may be NULL. */
uint64_t customer_history_end(const struct customer_shard *shard,
                              const struct customer_row *row);
/* The actor's stored events below this ordinal count; those from it on are in memory. */
uint64_t history_stored_below(const struct customer_shard *shard, struct hash128 customer,
                              const struct customer_row *row);
/* The blocks below `before` that only the store has, newest first; NULL if there can be none. */
MUST_USE enum status history_cursor_open(const struct customer_shard *shard,
                                         struct hash128 customer, uint64_t before,
                                         struct store_cursor **out_cursor);
/* The same, oldest first, from the block that may hold the event `first`. */
MUST_USE enum status history_cursor_open_from(const struct customer_shard *shard,
                                              struct hash128 customer, uint64_t first,
                                              struct store_cursor **out_cursor);
MUST_USE enum status history_cursor_ordinal(const struct store_cursor *cursor,
                                            uint64_t *out_ordinal);

#endif
