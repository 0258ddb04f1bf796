/* SPDX-License-Identifier: Apache-2.0 */
/* Which units of a cart one promotion would take, and what it would save. Private to this directory. */
#ifndef SOUK_SHARD_PRICE_CART_PLAN_H
#define SOUK_SHARD_PRICE_CART_PLAN_H

#include "shard/price/cart.h"

/* Some units of a piece. */
struct plan_part {
    uint32_t piece;
    int64_t units;
    int64_t counted; /* of those, the discounted ones; the rest qualify them */
    wide_money rank; /* scratch: parts are chosen by it */
    /* Set by cart_plan_measure. */
    wide_money floor; /* of one unit, in nanos */
    int64_t base;     /* what the units cost before the promotion */
    int64_t room;     /* of that, above the floor */
    int64_t amount;   /* that its discounted units earn */
    bool floored;
};

struct plan {
    const struct cart_offer *offer;
    struct plan_part *parts; /* with room for one per piece */
    uint32_t part_count;
    int64_t amount;
    int64_t saving; /* that, less the discounts that it replaces */
};

static inline bool plan_stacks(const struct plan *plan)
{
    return plan->offer->terms->stacking == CART_STACK;
}

/* What so many units cost at least, in minor units. */
static inline int64_t cart_least(const struct cart *cart, wide_money floor, int64_t units)
{
    return floor == 0 ? 0
                      : (int64_t)money_divide(floor * units + cart->minor_unit - 1,
                                              cart->minor_unit);
}

/* Sets the amounts of a part from its units. */
void cart_plan_measure_part(const struct cart *cart, const struct cart_offer *offer,
                            struct plan_part *part);
/* The same for all parts, and the plan's own. */
void cart_plan_measure(const struct cart *cart, struct plan *plan);
/* Chooses the parts for `plan->offer`. It does not apply unless `saving` is above 0. */
void cart_plan_make(const struct cart *cart, struct plan *plan);

/* In cart.c: applies all of the offers, by priority and saving. Sets `applied[id]` for each one that took
 * effect, even if another has replaced it. */
struct cart cart_apply(const struct cart_line *lines, uint32_t line_count,
                       const struct cart_offer *offers, uint32_t offer_count,
                       bool *applied, struct arena *arena);

/* In cart_compare.c: the cheapest result of leaving some offers out. */
struct cart cart_compare(const struct cart_line *lines, uint32_t line_count,
                         const struct cart_offer *offers, uint32_t offer_count,
                         struct arena *arena);

#endif
