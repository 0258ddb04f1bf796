/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/price/discount.h"

#include <string.h>

__extension__ typedef __int128 nanos;

enum {
    DECIMAL_DIGITS_MAX = 9,
    CODE_BYTES = 3,
};

bool decimal_parse(const char *text, unsigned decimals, int64_t *out_scaled)
{
    size_t whole = strspn(text, "0123456789");
    const char *fraction = text + whole + (text[whole] == '.');
    size_t places = strspn(fraction, "0123456789");
    int64_t scaled = 0;
    if (whole == 0 || whole > DECIMAL_DIGITS_MAX || places > decimals ||
        fraction[places] != '\0' || (text[whole] == '.' && places == 0)) {
        return false;
    }
    for (size_t i = 0; i < whole; i++) {
        scaled = scaled * 10 + (text[i] - '0');
    }
    for (size_t i = 0; i < decimals; i++) {
        scaled = scaled * 10 + (i < places ? fraction[i] - '0' : 0);
    }
    *out_scaled = scaled;
    return true;
}

/* In nanos. */
static int32_t minor_unit(const char *currency)
{
    static const struct {
        const char *codes;
        int32_t unit;
    } exceptions[] = {
        {"BIF CLP DJF GNF ISK JPY KMF KRW PYG RWF UGX UYI VND VUV XAF XOF XPF",
         DISCOUNT_NANOS},
        {"BHD IQD JOD KWD LYD OMR TND", DISCOUNT_NANOS / 1000},
        {"CLF UYW", DISCOUNT_NANOS / 10000},
    };
    for (size_t i = 0; i < sizeof exceptions / sizeof exceptions[0]; i++) {
        if (strstr(exceptions[i].codes, currency) != NULL) {
            return exceptions[i].unit;
        }
    }
    return DISCOUNT_NANOS / 100;
}

static nanos nanos_of(const struct inventory_money *money)
{
    return (nanos)money->units * DISCOUNT_NANOS + money->nanos;
}

static bool same_currency(const char *a, const char *b)
{
    return memcmp(a, b, CODE_BYTES) == 0;
}

bool discount_apply(const struct discount *discount, const struct inventory_money *list,
                    const struct inventory_money *cost, struct discounted *out)
{
    if (list->currency[0] == '\0' ||
        (discount->currency[0] != '\0' &&
         !same_currency(discount->currency, list->currency)) ||
        (discount->floor_is_cost && !same_currency(cost->currency, list->currency))) {
        return false;
    }
    int32_t step = minor_unit(list->currency);
    while (list->nanos % step != 0) {
        step /= 10;
    }
    nanos full = nanos_of(list), scale = (nanos)step * DISCOUNT_WHOLE;
    nanos exact = full * (DISCOUNT_WHOLE - discount->basis_points) -
                  (nanos)discount->amount * DISCOUNT_WHOLE;
    nanos floor = discount->floor_is_cost ? nanos_of(cost) : discount->floor;
    nanos price = exact > 0 ? (exact + scale / 2 - 1) / scale * step : 0;
    bool floored = price < floor;
    if (floored) {
        price = (floor + step - 1) / step * step;
    }
    if (price >= full) {
        return false;
    }
    *out = (struct discounted){.price = *list, .floored = floored};
    out->price.units = (int64_t)(price / DISCOUNT_NANOS);
    out->price.nanos = (int32_t)(price % DISCOUNT_NANOS);
    return true;
}
