/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The prices that a hold freezes, and the promotion uses (redemptions) that they cause. Feature
 * level 2. They stay in one encoded form from the quote to the stored rows:
 *
 *     u8 version, be64 buyer (twice), record...
 *
 * Version 1 has one record for each SKU:
 *
 *     bytes sku_id, varint quantity, money list, money offered, bytes promotion,
 *     [u8 personalized, varint limit_total, varint limit_per_customer]
 *
 * Version 2 (feature level 3) has three kinds, which begin with a byte for the kind and its flags. A line
 * with totals is followed by its pieces: units that have the same discounts, the cheapest first. Each piece,
 * or a line without totals, is followed by the uses of its promotions.
 *
 *     line:  bytes sku_id, varint quantity, money list, money offered, bytes promotion, bytes price_list,
 *            varint minor_unit, [price_units below], [price_units most], [price_terms, [bytes expiries]],
 *            [bytes earns]
 *     piece: varint quantity, varint subtotal
 *     use:   bytes promotion, bytes code, varint code_id, counted, amount, and the four limits
 */
#ifndef SOUK_SHARD_INVENTORY_PRICES_H
#define SOUK_SHARD_INVENTORY_PRICES_H

#include "shard/base/arena.h"
#include "shard/base/buffer.h"
#include "shard/base/encode.h"
#include "shard/base/hash.h"
#include "shard/inventory/money.h"

struct inventory;

enum {
    PRICE_ITEMS_MAX = 1000,   /* lines of one quote */
    PRICE_RECORDS_MAX = 8000, /* of version 2, with those of edits */
    PRICE_USES_PER_PIECE_MAX = 17,
    PROMOTION_STRIPE_BITS = 6,
    REDEMPTION_GUEST_ORDERS_MAX = 100, /* of one query */
    REDEMPTION_PAGE_BYTES = 512 << 10, /* of prices; a page ends after so many */
};

/* Level 2: after this, the redemption of an ended order is deleted unless it counts against a limit. */
#define REDEMPTION_KEEP_MS (INT64_C(400) * 24 * 60 * 60 * 1000)
/* Level 3: this long after its order has ended, a redemption is only on disk. */
#define REDEMPTION_FINAL_MS (INT64_C(30) * 24 * 60 * 60 * 1000)

/* The largest subtotal, in minor units, and the most units of a line that has one. */
#define PRICE_SUBTOTAL_MAX INT64_C(100000000000000)
#define PRICE_QUANTITY_MAX INT64_C(1000000000000)

/* What a record says. One of version 1 is a line, and a use too if it has a promotion. */
enum {
    PRICE_LINE = 1,
    PRICE_PIECE = 2,
    PRICE_USE = 4,
};

/*
 * Three counts of a SKU's units in a hold. In each count the units form a stack: an edit puts those of its
 * quote on top, and cancellations and returns take from the top.
 */
struct price_units {
    int64_t sold;
    int64_t ordered; /* sold, and not cancelled */
    int64_t
        kept; /* ordered and not returned, or a cancelled kit of which a part is out */
};

/* Level 4. A line's units may expire at different times. `expiries` is then a run of steps:
 *
 *     varint units, varint expire_ms      so many of the line's units, from the first on, expire no later
 */
struct expiry_step {
    int64_t units;
    int64_t expire_ms;
};
void expiry_step_append(struct buffer *expiries, struct expiry_step step);
/* Removes the first step. False at the end. */
bool expiry_step_next(struct slice *expiries, struct expiry_step *out);

/* As `expire_by_ms`: the `expiries` count instead. */
#define PRICE_EXPIRES_IN_STEPS INT64_C(1)

/* What a line must be for its price to hold. 0: there is no such condition. */
struct price_terms {
    int64_t tier_units;   /* unless none is sold, at least so many */
    int64_t cart_units;   /* at least so many, while a use for the whole cart has units */
    int64_t expire_by_ms; /* its units expire no later */
    /* Level 4, if the quote uses several promotions for the whole cart: the price_earns_tag of each that the line counts towards. */
    struct slice earns;
    struct slice expiries;
};

/* A record, with the members of the line and the piece that it follows. */
struct price_item {
    unsigned kind;
    struct slice sku_id;
    int64_t quantity;            /* of the line or, from a piece on, of that */
    struct inventory_money list; /* no currency: the SKU has no price */
    struct inventory_money offered;
    struct slice promotion; /* of the offered price, or of the use; empty: none */
    bool personalized;
    uint64_t limit_total; /* of a use; 0: unlimited */
    uint64_t limit_per_customer;

    /* Version 2. */
    struct slice price_list;
    int64_t minor_unit;       /* in nanos; 0: the line has no totals */
    struct price_units below; /* the SKU's units that the hold had before the line's */
    struct price_units most;  /* the line's units when others were put on top of them */
    bool covered;             /* `most` counts */
    struct price_terms terms;
    int64_t first_unit; /* of the piece, within its line; not stored */
    int64_t subtotal;   /* of the piece, in minor units */
    int64_t amount;     /* of the use, likewise */
    int64_t counted;    /* of the piece's units, those that count against limits */
    uint64_t limit_units;
    uint64_t limit_units_per_customer;
    struct slice code;
    uint64_t code_id; /* of a single-use code; else 0 */
    bool per_order;   /* an edit cannot use the promotion again */
    bool whole_cart;  /* the lines with `cart_units` earned it together */
};

static inline bool price_item_limits_units(const struct price_item *item)
{
    return item->limit_units != 0 || item->limit_units_per_customer != 0;
}

static inline bool price_item_unlimited(const struct price_item *item)
{
    return item->limit_total == 0 && item->limit_per_customer == 0 &&
           item->code_id == 0 && !price_item_limits_units(item);
}

/* `buyer` stands for the customer (shard/price/buyer.h); {0, 0} is a guest. */
void prices_begin(struct buffer *out, struct hash128 buyer);
void prices_begin_version_2(struct buffer *out, struct hash128 buyer);
/* In version 2, it writes a record for each kind that the item has. */
void prices_append(struct buffer *out, const struct price_item *item);
bool prices_need_level_3(struct slice prices);

struct price_reader {
    struct reader reader; /* `failed` after malformed bytes */
    struct hash128 buyer;
    bool version_2;
    struct price_item piece; /* the last line or piece */
};
void prices_open(struct price_reader *reader, struct slice prices);
/* False at the end. The item borrows from the list. */
bool prices_next(struct price_reader *reader, struct price_item *out_item);
/* The next record of a kind. */
bool prices_next_of(struct price_reader *reader, unsigned kind,
                    struct price_item *out_item);
/* Whether the bytes are a list of valid records, none of them above its list price. */
bool prices_valid(struct slice prices);
uint32_t prices_count(struct slice prices);
/* Whether a valid list has exactly the SKUs and quantities of these lines. */
bool prices_cover(struct slice prices, const struct inventory_hold_line *lines,
                  uint32_t line_count);
bool prices_limit_customer(struct slice prices);
/* Whether fewer units might not earn these prices. `prices` may be empty. */
bool prices_need_whole_cart(struct slice prices);

/* Stored as be64. */
static inline uint64_t price_earns_tag(struct slice promotion)
{
    return hash64(promotion, 0);
}

/* The first line that has totals. False: there is none. `prices` may be empty. */
bool prices_find_totals(struct slice prices, struct price_item *out_line);

/* merge_price.c. What a hold with the prices `own` takes over of a merged cart's: its lines, without uses. May be empty. */
struct slice merge_prices(struct slice own, struct slice merged, struct arena *arena);

/* --- order_value.c: what the units of a hold cost ------------------------------------------- */

/* The kept units of one line. */
int64_t price_line_kept(const struct inventory_hold *hold, uint32_t line);
struct price_units price_units_of(const struct inventory_hold *hold, struct slice sku_id);
/* Of all units of the SKU, those of the item's line or piece. */
struct price_units price_item_units(const struct price_item *item,
                                    struct price_units all);

/* A piece with its uses. */
struct price_piece {
    struct price_item item;
    uint32_t use_count;
    struct price_item uses[PRICE_USES_PER_PIECE_MAX];
};
/* After a line or a piece of a valid list. False: the line has no further piece. */
bool prices_next_piece(struct price_reader *reader, struct price_piece *out);
/* What so many of its units cost after its first `uses`. More units or fewer uses never cost less. */
int64_t price_piece_value(const struct price_piece *piece, uint32_t uses, int64_t units);
/* The minor units refunded for the SKU so far, and one of its lines. False: a unit of it has no totals. */
bool hold_sku_refund(const struct inventory_hold *hold, struct slice sku_id,
                     struct price_item *out_line, int64_t *out_refund);
/* What the units cost that are neither cancelled nor returned. No currency: it has no totals. */
struct inventory_money hold_kept_value(const struct inventory_hold *hold);

static inline bool buyer_known(struct hash128 buyer)
{
    return buyer.high != 0 || buyer.low != 0;
}

static inline bool buyer_equal(struct hash128 a, struct hash128 b)
{
    return a.high == b.high && a.low == b.low;
}

#define BUYER_KEPT_HIGH UINT64_C(0xff00000000000000)
#define BUYER_KEPT_LOW  UINT64_C(0xffffff)

/* The 32 bits that a pseudonym and its buyer keys have in common. */
static inline uint32_t buyer_kept_bits(struct hash128 pseudonym_or_key)
{
    return (uint32_t)((pseudonym_or_key.high & BUYER_KEPT_HIGH) >> 32 |
                      (pseudonym_or_key.low & BUYER_KEPT_LOW));
}

/* Whom a hold was quoted for, and who buys it. */
struct hold_parties {
    struct hash128 quoted; /* a buyer key; zero unless a price is limited per customer */
    struct slice
        buyer; /* as in shard/base/sale.h; empty once the buyer's shard has the order */
};
/* The buyer is borrowed until the next entry. */
struct hold_parties hold_parties_of(const struct inventory *inventory,
                                    struct inventory_hold_id id);
/* Whether both are known, under different ids. */
bool hold_parties_differ(const struct hold_parties *parties);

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

/* What limits are about. Nodes exchange them in this order. */
enum promotion_count {
    PROMOTION_USES,
    PROMOTION_USES_BY_BUYER,
    PROMOTION_USES_BY_CODE,
    PROMOTION_UNITS,
    PROMOTION_UNITS_BY_BUYER,
    PROMOTION_COUNTS,
};

struct promotion_uses {
    uint64_t decided[PROMOTION_COUNTS];
    uint64_t undecided[PROMOTION_COUNTS]; /* of holds and edits that may still fail */
    uint64_t merged[PROMOTION_COUNTS];    /* of `decided`, those of merged accounts */
    bool striped;                         /* its other stripes may have uses too */
};

struct promotion_user {
    struct hash128 buyer;
    uint64_t code_id;
    const struct inventory_hold_id *replaced; /* holds whose uses do not count */
    uint32_t replaced_count;
};

/* Uses under this key by open holds and by orders. */
struct promotion_uses redemption_uses(const struct inventory *inventory, uint64_t key,
                                      const struct promotion_user *user);
/* Adds the uses in this shard's stripes of the promotion, other than its own key. Reads the store if
 * there is a buyer. IO, CHECKSUM. */
MUST_USE enum status redemption_striped_uses(const struct inventory *inventory,
                                             uint64_t key,
                                             const struct promotion_user *user,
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
    /* Level 4, in place of `buyer`: the uses of these orders that were quoted for no customer. */
    const struct inventory_hold_id *guest_orders;
    uint32_t guest_order_count;
};
/* Reads the store too. The array is in the arena; its slices may be borrowed until the next entry.
 * TOO_LARGE, IO, CHECKSUM. */
MUST_USE enum status redemption_list(const struct inventory *inventory,
                                     const struct redemption_query *query,
                                     struct arena *arena, struct redemption **out_found,
                                     uint32_t *out_count);

#endif
