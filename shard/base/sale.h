/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What an order tells the shard of its buyer (feature level 3). A SKU shard writes the lines
 * (shard/inventory/sales.h), and a customer shard turns them into events (shard/customer/orders.h).
 *
 *     buyer: be64 actor (twice), be64 answer_id (twice), bytes sealed_id, profile_id, session_id
 *     line:  varint version, u8 action, bytes sku_id, le64 sku_hash, varint quantity, zigzag at_ms,
 *            bytes currency, zigzag units, zigzag nanos
 *
 * At feature level 4, the top bit of the action says that flags and a sale_value follow.
 */
#ifndef SOUK_SHARD_BASE_SALE_H
#define SOUK_SHARD_BASE_SALE_H

#include "shard/base/buffer.h"
#include "shard/base/encode.h"
#include "shard/base/hash.h"

enum {
    SALE_BUYER_BYTES_MAX = 512,
    SALE_BUCKET_SHIFT = 58, /* customer shards begin at one of 64 hashes */
    SALE_BUCKETS = 64,
};

struct sale_buyer {
    struct hash128 actor; /* the pseudonym of the customer or visitor */
    struct hash128 answer_id;
    struct slice
        sealed_id; /* the id, encrypted by the RPC handler; only handlers can read it */
    struct slice profile_id;
    struct slice session_id;
};

void sale_buyer_encode(struct buffer *out, const struct sale_buyer *buyer);
/* False if the bytes are no buyer. The slices borrow from them. */
MUST_USE bool sale_buyer_decode(struct slice bytes, struct sale_buyer *out);

enum sale_action {
    SALE_BOUGHT,
    SALE_CANCELLED,
    SALE_RETURNED,
    SALE_ACTIONS, /* those that count units; the next two need level 4, and have a quantity of 1 */
    SALE_ADJUSTED = SALE_ACTIONS, /* only the value has changed */
    /* RecordOrder has named the buyer again: sku_id is that buyer, sku_hash the bucket so far, and at_ms the time of
     * the order or 0. Lines that are SALE_MOVED follow. They apply only if the buyer or the day is another. */
    SALE_RENAMED,
};

struct sale_price {
    char currency[4]; /* empty: no price */
    int64_t units;
    int32_t nanos;
};

enum {
    SALE_HAS_TOTAL = 1,
    SALE_HAS_COST = 2,
    SALE_MOVED = 4, /* the order has gone to another buyer */
    SALE_DATED =
        8, /* it happened at at_ms, however long ago, but not before the order was placed */
    /* Level 5. The price is what the order has charged, or credited, beside the totals of its SKUs. */
    SALE_CHARGE = 16,
    SALE_CREDIT = 32,
    SALE_MONEY = SALE_CHARGE | SALE_CREDIT,
    SALE_FLAGS = 63,
    SALE_VALUE_TEXT_BYTES = 128,
};

/* What the buyer has of a SKU after a line, in the currency of its price. */
struct sale_value {
    int64_t kept;        /* units */
    int64_t total_units; /* paid and not refunded */
    int64_t cost_units;  /* of one unit */
    int32_t total_nanos;
    int32_t cost_nanos;
    uint8_t flags;
};

/* An event of an order has it as its detail, so it survives copies and exports: "kept=2 total=14.50 cost=3.00". */
struct slice sale_value_print(const struct sale_value *value,
                              char text[SALE_VALUE_TEXT_BYTES]);
/* Other text gives a value without flags. */
struct sale_value sale_value_parse(struct slice text);
/* The cost is the merchant's secret. */
struct slice sale_value_without_cost(struct slice text);

/* Units of one SKU that one change of an order concerns. */
struct sale_line {
    uint64_t version; /* the log index of the change */
    enum sale_action action;
    struct slice sku_id;
    uint64_t sku_hash;
    int64_t quantity;
    int64_t at_ms;
    struct sale_price price; /* of one unit: paid or, with totals, refunded */
    struct sale_value value;
};

static inline uint8_t sale_buyer_bucket(struct slice buyer)
{
    return (uint8_t)(load_be64(buyer.data) >> SALE_BUCKET_SHIFT);
}

/* Whether the lines of later versions go to another bucket. */
static inline bool sale_line_changes_bucket(const struct sale_line *line)
{
    return line->action == SALE_RENAMED &&
           sale_buyer_bucket(line->sku_id) != line->sku_hash;
}

void sale_line_encode(struct buffer *out, const struct sale_line *line);
/* False at the end, and after malformed bytes, which fail the reader. */
bool sale_line_next(struct reader *reader, struct sale_line *out);
bool sale_lines_valid(struct slice lines);

/* The lines that the buyer's shard has not acknowledged, oldest first. */
struct sale_report {
    struct hash128 hold_id; /* anchor and unique */
    uint64_t route;         /* a hash in the buyer's shard */
    struct slice buyer;     /* empty once that shard has acknowledged a line */
    int64_t named_ms;       /* when a request named the buyer */
    struct slice lines;
};

#endif
