/* SPDX-License-Identifier: Apache-2.0 */
/* The document's promotions, and which of them prices an item. */
#ifndef SOUK_SHARD_MERCHANDISING_PROMOTIONS_H
#define SOUK_SHARD_MERCHANDISING_PROMOTIONS_H

#include "shard/inventory/prices.h"
#include "shard/merchandising/promotion_set.h"
#include "shard/merchandising/targeting.h"
#include "shard/price/cart.h"

_Static_assert((int)PROMOTIONS_MAX <= CART_OFFERS_MAX,
               "a position is the id of an offer");

struct compiler;
struct condition_index;

struct markdown_step {
    const struct filter *items;
    uint32_t basis_points;
};

struct promotion {
    struct cart_terms terms;
    const struct filter *items;
    const struct markdown_step *steps;
    uint32_t step_count;
    bool qualifies_others; /* `qualifying` counts instead of `items` */
    bool excludes_sale;
    const struct filter *qualifying;
    uint64_t
        limits[PROMOTION_COUNTS]; /* 0: unlimited. That of a code is left to its quote */
    int64_t units_per_order;      /* likewise */
    const char *name;
    const char *description;
    const char *why; /* its discount and conditions, in words */
    struct targeting targeting;
};

/* Whether an order can get it only once, so that an edit cannot use it again. */
static inline bool promotion_is_per_order(const struct promotion *promotion)
{
    return (promotion->terms.order_amount | promotion->terms.max_discount |
            promotion->units_per_order) != 0;
}

/* A promotion without a code that takes a percentage off the unit price, and nothing else. */
struct ranked_promotion {
    uint16_t position;
    uint16_t basis_points;
    bool sure; /* it has neither a limit nor a floor */
};

struct promotions {
    uint32_t count;
    struct promotion_set limited;      /* a shard counts their uses or units */
    struct promotion_set per_customer; /* they have such a limit for each customer */
    struct promotion_set of_cart;
    struct promotion_set with_code;
    struct promotion_set importing;  /* they accept imported codes */
    struct promotion_set restricted; /* by a code, or to some shoppers */
    struct promotion_set not_for_one_unit;
    struct promotion_set
        not_advertised; /* those, and amounts off any order: they are in no item's price */
    struct promotion_set sales; /* public ones that put an item on sale */
    struct promotion_set excluding_sales;
    struct promotion_set by_expiry;
    struct promotion_set by_price; /* a lower list price may lose them */
    const struct condition_index *index;
    const struct ranked_promotion *ranked; /* the highest percentage first */
    uint32_t ranked_count;
    struct promotion all[];
};

/* Sets document->promotions, unless there are none. */
MUST_USE enum status promotions_compile(struct compiler *compiler);
/* Its position; PROMOTIONS_MAX: there is none. `promotions` may be NULL. */
uint32_t promotions_find(const struct promotions *promotions, struct slice name);

/* Those whose schedule, segments and condition hold, whether or not they need a code or a cart. A limit per
 * customer needs a customer. */
struct promotion_set promotions_open(const struct promotions *promotions,
                                     const struct visit *visit, bool is_customer);

/* Of the open promotions, at least those for which the SKU has a mark. */
struct promotion_set promotions_for_sku(const struct promotions *promotions,
                                        const struct promotion_set *open,
                                        const struct inventory_sku *sku);

/* A SKU with the request's price, and its stock. */
struct priced_item {
    const struct inventory_sku *sku;
    int64_t available;
    int64_t expire_ms; /* as in struct inventory_availability */
    bool on_sale;      /* by a promotion; see promotions_note_sale */
};

struct unit_price promotions_unit(const struct inventory_sku *sku, int64_t now_ms);
/* Sets the visit's facts of the item, which marks and offers read. */
struct unit_price promotions_visit(struct visit *visit, const struct priced_item *item);

/* Sets `on_sale`, if one of the open promotions asks. */
void promotions_note_sale(const struct promotions *promotions,
                          const struct promotion_set *open, struct visit *visit,
                          struct priced_item *item);

/* Removes percentages that a sure one beats even after rounding, both on the unit price and on the total of
 * `quantity` units. That is 0 if there are no totals. */
void promotions_drop_beaten(const struct promotions *promotions,
                            const struct visit *visit, const struct inventory_sku *sku,
                            const struct unit_price *unit, int64_t quantity,
                            struct promotion_set *possible);

/* Bits of CART_MARK_*. */
uint16_t promotion_mark(const struct promotion *promotion, const struct visit *visit,
                        const struct inventory_sku *sku, const struct unit_price *unit);

/* Whether one of these promotions would treat the item differently if it had another expiry. */
bool promotions_tell_apart(const struct promotions *promotions,
                           const struct promotion_set *which, struct visit *visit,
                           struct priced_item item, int64_t expire_ms);

struct offer {
    const struct promotion *promotion; /* NULL: the list price stands */
    struct discounted discounted;
    uint16_t mark;
    bool personal;
    bool of_cart; /* other promotions may have reduced the price before `promotion` */
};

/* Whether a promotion on the unit price lowers it. It replaces `best` if its price is lower. A tie goes to a
 * promotion that is not personalized, then to the earlier one. */
bool offer_consider(struct offer *best, const struct promotion *promotion, uint16_t mark,
                    const struct unit_price *unit);
/* Lowers the best offer on the unit price to what a cart with only that unit costs under the `possible` cart promotions. */
void offer_consider_cart(struct offer *best, const struct promotions *promotions,
                         const struct promotion_set *possible, struct visit *visit,
                         const struct priced_item *item);
/* The price of one unit under the open promotions. `promotions` may be NULL. */
struct offer promotions_best(const struct promotions *promotions,
                             const struct promotion_set *open, struct visit *visit,
                             const struct priced_item *item);
struct inventory_money offer_price(const struct offer *offer,
                                   const struct inventory_sku *sku);

#endif
