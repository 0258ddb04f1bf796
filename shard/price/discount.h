/* SPDX-License-Identifier: Apache-2.0 */
/* What a discount makes of a unit price. */
#ifndef SOUK_SHARD_PRICE_DISCOUNT_H
#define SOUK_SHARD_PRICE_DISCOUNT_H

#include "shard/inventory/money.h"

enum {
    DISCOUNT_WHOLE = 10000, /* 100%, in basis points */
};

/* Amounts are in nanos of `currency`. */
struct discount {
    char currency[4];      /* empty: any, and then there is no amount or floor */
    uint32_t basis_points; /* up to DISCOUNT_WHOLE */
    int64_t amount;
    int64_t floor;
    bool floor_is_cost;
    bool
        matches_competitor; /* it starts from that price, which must be below the list's */
};

/* Reads "12.5" with 3 `decimals` as 12500. False for a sign, an exponent, more decimals or more
 * than 9 digits before the point. `decimals` is at most 9. */
bool decimal_parse(const char *text, unsigned decimals, int64_t *out_scaled);

/* In nanos, by ISO 4217. */
int32_t currency_minor_unit(const char *currency);

/* What discounts need to know of one unit, in nanos. */
struct unit_price {
    char currency[4]; /* empty: it has no price */
    int32_t step;  /* the minor unit, or the last digit of a list price that is finer */
    bool measured; /* its units are fractions of a kilogram or metre, not articles */
    wide_money list;
    wide_money cost;       /* -1: it has none in this currency */
    wide_money competitor; /* 0: there is none */
    bool on_sale;
};

struct unit_price unit_price_of(const struct inventory_money *list,
                                const struct inventory_money *cost,
                                wide_money competitor);

/* Whether the unit has the currency, and the cost or the competitor, that the discount needs. An
 * amount that would make a measured unit free was meant for articles. */
bool discount_fits(const struct discount *discount, const struct unit_price *unit);
/* Of a unit that fits. It is not above the list price. */
wide_money discount_floor(const struct discount *discount, const struct unit_price *unit);
/* What is left of `nanos`, the price of so many units, in steps of `step` and without the floor. A half
 * rounds down. `basis_points` replaces the discount's own. */
wide_money discount_steps(const struct discount *discount, uint32_t basis_points,
                          wide_money nanos, int64_t units, int32_t step);

struct discounted {
    wide_money price; /* in nanos */
    bool floored;     /* the floor raised it */
};

/* Of a unit that fits. The result is rounded to its step, and the floor is rounded up. False unless the
 * result is below the list price. */
bool discount_apply(const struct discount *discount, uint32_t basis_points,
                    const struct unit_price *unit, struct discounted *out);

#endif
