/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The totals of a cart. docs/totals.md states the rules. Amounts are whole minor units, so that lines add
 * up exactly.
 *
 * A line is cut into pieces wherever a promotion covers only some of its units. All units of a piece have
 * the same discounts, and a piece never costs less than its floor.
 */
#ifndef SOUK_SHARD_PRICE_CART_H
#define SOUK_SHARD_PRICE_CART_H

#include "shard/base/arena.h"
#include "shard/price/discount.h"

enum {
    CART_PROMOTIONS_MAX = 16, /* cart promotions that apply to one order */
    CART_OFFERS_MAX = 1000,
};

/* The numbers of souk.v1.Stacking. */
enum cart_stacking {
    CART_BEST = 1,
    CART_STACK = 2,
    CART_EXCLUSIVE = 3,
};

/* A sale that an order gets only so much of makes sale items of just the units that it reduces. No unit gets both roles. */
enum cart_role {
    CART_LIMITED_SALE = 1,
    CART_SPARES_SALES = 2,
};

/* A promotion's terms. Amounts are in nanos, and 0 means none. */
struct cart_terms {
    struct discount discount;
    bool of_cart; /* false: a promotion on the unit price, without any of the rest */
    enum cart_stacking stacking;
    int32_t priority;
    int64_t order_amount;
    int64_t min_subtotal;
    int64_t min_quantity;
    int64_t buy;
    int64_t get;
    int64_t max_discount;
    uint32_t group; /* up to CART_OFFERS_MAX */
    uint8_t role;   /* enum cart_role, or 0 */
};

/* Whether fewer units might not earn it. */
static inline bool cart_terms_need_whole_cart(const struct cart_terms *terms)
{
    return (terms->min_subtotal | terms->min_quantity | terms->get) != 0;
}

/* What a promotion's conditions say of one line; 0: nothing. */
enum {
    CART_MARK_POINTS = 0x3fff, /* the basis points that it gets */
    CART_MARK_DISCOUNTED = 0x4000,
    CART_MARK_QUALIFIES = 0x8000,
};

struct cart_offer {
    const struct cart_terms *terms;
    const uint16_t *marks; /* of each line; only one that fits is DISCOUNTED */
    int64_t units_max;     /* that it may discount */
    uint32_t id;           /* the caller's, below CART_OFFERS_MAX */
    bool personal;         /* it loses a tie */
    bool coded;            /* it applies only if the order costs less than without it */
    bool voucher;          /* coded, and it is held back unless voucher_is_worthwhile */
};

struct cart_line {
    int64_t quantity;
    struct unit_price unit;
    uint64_t key;   /* breaks ties, so that the order of the lines does not */
    bool continues; /* it has further units of the SKU of the line before it */
};

/* What one promotion takes off a piece. */
struct cart_share {
    uint32_t id;
    bool floored;
    int64_t amount;
    int64_t counted; /* the units that it discounts, without those that only qualify */
};

struct cart_piece {
    uint32_t line;
    uint64_t key;  /* of the line */
    bool taken;    /* by a cart promotion */
    uint8_t roles; /* of its discounts */
    int64_t quantity;
    int64_t subtotal;
    int64_t total;
    wide_money floor;          /* of one unit, in nanos */
    struct cart_share *shares; /* in the order of applying */
    uint32_t share_count;
};

/* What a coded offer changes, if it makes the order cheaper. */
struct code_effect {
    uint32_t id;
    bool held_back;
    struct inventory_money saving;
    uint32_t *displaced; /* the ids of the offers that take less off */
    uint32_t displaced_count;
};

/* A fixed amount must save half of what is spent of it, and a percentage a tenth. */
static inline bool voucher_is_worthwhile(const struct cart_terms *terms,
                                         wide_money saving, wide_money spent)
{
    return saving * ((terms->order_amount | terms->discount.amount) != 0 ? 2 : 10) >=
           spent;
}

struct cart {
    const struct cart_line *lines;
    uint32_t line_count;
    int32_t minor_unit;
    struct cart_piece *pieces; /* in the end by line, and then the cheapest first */
    uint32_t piece_count;
    struct arena *arena;
    struct code_effect *effects;
    uint32_t effect_count;
};

/* Whether the lines are within PRICE_SUBTOTAL_MAX and PRICE_QUANTITY_MAX. They have one currency. */
bool cart_fits(const struct cart_line *lines, uint32_t line_count);
/* Of lines that fit. `offers` are in the order of the document. The arena has no limit. */
struct cart cart_total(const struct cart_line *lines, uint32_t line_count,
                       const struct cart_offer *offers, uint32_t offer_count,
                       struct arena *arena);
/* The same for one of the many items of a page, without codes and with fewer comparisons. */
struct cart cart_total_item(const struct cart_line *line, const struct cart_offer *offers,
                            uint32_t offer_count, struct arena *arena);
/* In minor units. */
int64_t cart_cost(const struct cart *cart);
/* Whether a totalled cart, with its discounts, has the subtotal and the units that the offer asks for. */
bool cart_reaches(const struct cart *cart, const struct cart_offer *offer);

#endif
