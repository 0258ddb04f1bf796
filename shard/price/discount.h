/* SPDX-License-Identifier: Apache-2.0 */
/* What a discount makes of a unit price. */
#ifndef SOUK_SHARD_PRICE_DISCOUNT_H
#define SOUK_SHARD_PRICE_DISCOUNT_H

#include "shard/inventory/types.h"

enum {
    DISCOUNT_NANOS = 1000000000,
    DISCOUNT_WHOLE = 10000, /* 100%, in basis points */
};

/* Amounts are in nanos of `currency`. */
struct discount {
    char currency[4];      /* empty: any, and then there is no amount or floor */
    uint32_t basis_points; /* up to DISCOUNT_WHOLE */
    int64_t amount;
    int64_t floor;
    bool floor_is_cost;
};

/* Reads "12.5" with 3 `decimals` as 12500. False for a sign, an exponent, more decimals or more
 * than 9 digits before the point. `decimals` is at most 9. */
bool decimal_parse(const char *text, unsigned decimals, int64_t *out_scaled);

struct discounted {
    struct inventory_money price;
    bool floored; /* the floor raised it */
};

/*
 * The result is rounded to the currency's minor unit (ISO 4217), or to the last digit of a list
 * price that is finer; a half rounds down. The floor is rounded up likewise. False unless the
 * result is below the list price.
 */
bool discount_apply(const struct discount *discount, const struct inventory_money *list,
                    const struct inventory_money *cost, struct discounted *out);

/* Of two amounts in one currency. */
static inline bool money_less(const struct inventory_money *a,
                              const struct inventory_money *b)
{
    return a->units != b->units ? a->units < b->units : a->nanos < b->nanos;
}

#endif
