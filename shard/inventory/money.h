/* SPDX-License-Identifier: Apache-2.0 */
/* Arithmetic on amounts of money, in integers. */
#ifndef SOUK_SHARD_INVENTORY_MONEY_H
#define SOUK_SHARD_INVENTORY_MONEY_H

#include <string.h>

#include "shard/inventory/types.h"

__extension__ typedef __int128 wide_money;

enum {
    MONEY_NANOS = 1000000000,
};

static inline bool money_given(const struct inventory_money *money)
{
    return money->currency[0] != '\0';
}

static inline bool currency_equal(const char *a, const char *b)
{
    return memcmp(a, b, 3) == 0;
}

static inline wide_money money_nanos(const struct inventory_money *money)
{
    return (wide_money)money->units * MONEY_NANOS + money->nanos;
}

/* Of numbers that are not negative. Most fit in 64 bits, whose division is several times faster. */
static inline wide_money money_divide(wide_money dividend, wide_money divisor)
{
    return (dividend | divisor) >> 64 == 0
               ? (wide_money)((uint64_t)dividend / (uint64_t)divisor)
               : dividend / divisor;
}

/* The share `part / whole` of an amount, rounded down. */
static inline int64_t money_share(int64_t amount, int64_t part, int64_t whole)
{
    return part == whole ? amount
                         : (int64_t)money_divide((wide_money)amount * part, whole);
}

/* `currency` has three letters. */
static inline struct inventory_money money_of(const char *currency, wide_money nanos)
{
    struct inventory_money money = {.units = (int64_t)money_divide(nanos, MONEY_NANOS)};
    money.nanos = (int32_t)(nanos - (wide_money)money.units * MONEY_NANOS);
    memcpy(money.currency, currency, 3);
    return money;
}

/* Of two amounts in one currency. */
static inline bool money_less(const struct inventory_money *a,
                              const struct inventory_money *b)
{
    return a->units != b->units ? a->units < b->units : a->nanos < b->nanos;
}

static inline bool money_equal(const struct inventory_money *a,
                               const struct inventory_money *b)
{
    return currency_equal(a->currency, b->currency) && a->units == b->units &&
           a->nanos == b->nanos;
}

#endif
