/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What an order's row remembers so that the shop's events and the order's own lines count once together.
 * Private to this directory.
 *
 *     note: u8 kind, u8 reported, le64 sku_hash, varint units, zigzag at_ms, bytes sku_id
 */
#ifndef SOUK_SHARD_CUSTOMER_ORDER_NOTES_H
#define SOUK_SHARD_CUSTOMER_ORDER_NOTES_H

#include "shard/base/encode.h"
#include "shard/customer/types.h"

enum {
    ORDER_NOTES_BYTES_MAX = 16 * 1024,
};

/* An event of the shop, or, if `reported`, a correction by the order. A `reported` purchase says that the
 * order's own events were imported from another cluster, and its sku_hash is the hash of their actor. */
struct order_note {
    enum customer_event_kind kind;
    bool reported;
    uint64_t sku_hash;
    int64_t
        units; /* of a correction by the order: those that the shop's events had stored */
    int64_t at_ms; /* only of a purchase, like sku_id */
    struct slice sku_id;
};

void order_note_encode(struct buffer *out, const struct order_note *note);
/* False at the end, and after malformed bytes. */
bool order_note_next(struct reader *reader, struct order_note *out);

/* The corrections of one kind and SKU. */
struct order_balance {
    int64_t ahead; /* units that the shop has sent and the order has not reported */
    bool reported;
};
struct order_balance
order_notes_balance(struct slice notes, enum customer_event_kind kind, uint64_t sku_hash);

#endif
