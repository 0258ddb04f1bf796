/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The prices that a hold freezes, and the promotion uses (redemptions) that they cause. Feature
 * level 2. A price list stays in one encoded form from the quote to the stored rows:
 *
 *     u8 version, be64 buyer (twice), item...
 *     item: bytes sku_id, varint quantity, money list, money offered, bytes promotion,
 *           [u8 personalized, varint limit_total, varint limit_per_customer]
 */
#ifndef SOUK_SHARD_INVENTORY_PRICES_H
#define SOUK_SHARD_INVENTORY_PRICES_H

#include "shard/base/arena.h"
#include "shard/base/buffer.h"
#include "shard/base/encode.h"
#include "shard/base/hash.h"
#include "shard/inventory/types.h"

struct inventory;

enum {
    PRICE_ITEMS_MAX = 1000,
    PROMOTION_STRIPE_BITS = 6,
    REDEMPTION_PAGE_BYTES = 512 << 10, /* of prices; a page ends after so many */
};

/* Level 2: after this, the redemption of an ended order is deleted unless it counts against a limit. */
#define REDEMPTION_KEEP_MS (INT64_C(400) * 24 * 60 * 60 * 1000)
/* Level 3: this long after its order has ended, a redemption is only on disk. */
#define REDEMPTION_FINAL_MS (INT64_C(30) * 24 * 60 * 60 * 1000)

/* The unit price of one SKU. */
struct price_item {
    struct slice sku_id;
    int64_t quantity;
    struct inventory_money list; /* no currency: the SKU has no price */
    struct inventory_money offered;
    struct slice promotion; /* empty: none, and the rest is 0 */
    bool personalized;
    uint64_t limit_total; /* 0: unlimited */
    uint64_t limit_per_customer;
};

static inline bool price_item_unlimited(const struct price_item *item)
{
    return item->limit_total == 0 && item->limit_per_customer == 0;
}

/* `buyer` stands for the customer (shard/price/buyer.h); {0, 0} is a guest. */
void prices_begin(struct buffer *out, struct hash128 buyer);
void prices_append(struct buffer *out, const struct price_item *item);

struct price_reader {
    struct reader reader; /* `failed` after malformed bytes */
    struct hash128 buyer;
};
void prices_open(struct price_reader *reader, struct slice prices);
/* False at the end. The item borrows from the list. */
bool prices_next(struct price_reader *reader, struct price_item *out_item);
/* Whether the bytes are a list of valid items, none of them above its list price. */
bool prices_valid(struct slice prices);
/* Whether a valid list has exactly the SKUs and quantities of these lines. */
bool prices_cover(struct slice prices, const struct inventory_hold_line *lines,
                  uint32_t line_count);

static inline bool buyer_known(struct hash128 buyer)
{
    return buyer.high != 0 || buyer.low != 0;
}

static inline bool buyer_equal(struct hash128 a, struct hash128 b)
{
    return a.high == b.high && a.low == b.low;
}

/* Routes to the SKU shard that enforces the promotion's limits. */
uint64_t promotion_key(struct slice promotion, uint64_t hash_seed);

/* Level 3. Uses without a limit are kept under one of 64 keys, the stripe that is nearest to the hold's
 * anchor. The promotion's own key is one of them. */
static inline uint64_t promotion_stripe(uint64_t key, uint64_t anchor)
{
    const uint64_t own_bits = UINT64_MAX >> PROMOTION_STRIPE_BITS;
    return (anchor & ~own_bits) | (key & own_bits);
}

static inline bool promotion_has_stripe(uint64_t key, uint64_t stripe)
{
    return promotion_stripe(key, stripe) == stripe;
}

/* --- Reads at the shard of a promotion -------------------------------------------------- */

struct promotion_uses {
    uint64_t total;
    uint64_t by_buyer;
    bool striped; /* its other stripes may have uses too */
};
/* Uses under this key by open holds and by orders, except those of the `replaced` holds. */
struct promotion_uses redemption_uses(const struct inventory *inventory, uint64_t key,
                                      struct hash128 buyer,
                                      const struct inventory_hold_id *replaced,
                                      uint32_t replaced_count);
/* Adds the uses in this shard's stripes of the promotion, other than its own key. Reads the store if
 * there is a buyer. IO, CHECKSUM. */
MUST_USE enum status redemption_striped_uses(const struct inventory *inventory,
                                             uint64_t key, struct hash128 buyer,
                                             const struct inventory_hold_id *replaced,
                                             uint32_t replaced_count,
                                             struct promotion_uses *uses);

/* Identifies a redemption, and orders lists: newest first. */
struct redemption_id {
    int64_t create_ms;
    struct inventory_hold_id hold_id;
    uint64_t key;
};
/* Negative if `a` is listed before `b`. */
int redemption_id_compare(const struct redemption_id *a, const struct redemption_id *b);

/* One hold's use of one promotion. */
struct redemption {
    struct redemption_id id;
    enum hold_state state;
    bool given_back; /* the order ended without a discounted unit */
    struct slice reference;
    struct slice prices; /* of the discounted units; at least one item */
};

/* Members that are zero match everything, but not all may be. `key` matches its stripes too. */
struct redemption_query {
    uint64_t key;
    struct hash128 buyer;
    struct inventory_hold_id hold_id;
    struct slice reference;
    struct redemption_id after;
    uint32_t count; /* the most to return */
};
/* Reads the store too. The array is in the arena; its slices may be borrowed until the next entry.
 * TOO_LARGE, IO, CHECKSUM. */
MUST_USE enum status redemption_list(const struct inventory *inventory,
                                     const struct redemption_query *query,
                                     struct arena *arena, struct redemption **out_found,
                                     uint32_t *out_count);

#endif
