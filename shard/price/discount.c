/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/price/discount.h"

#include "shard/base/currency.h"

#include <string.h>

enum {
    DECIMAL_DIGITS_MAX = 9,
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

int32_t currency_minor_unit(const char *currency)
{
    static const int32_t units[] = {MONEY_NANOS, MONEY_NANOS / 10, MONEY_NANOS / 100,
                                    MONEY_NANOS / 1000, MONEY_NANOS / 10000};
    return units[currency_decimals(currency)];
}

struct unit_price unit_price_of(const struct inventory_money *list,
                                const struct inventory_money *cost, wide_money competitor)
{
    struct unit_price unit = {
        .step = money_given(list) ? currency_minor_unit(list->currency) : 1,
        .list = money_nanos(list),
        .cost = currency_equal(cost->currency, list->currency) ? money_nanos(cost) : -1,
        .competitor = competitor};
    memcpy(unit.currency, list->currency, sizeof unit.currency);
    while (list->nanos % unit.step != 0) {
        unit.step /= 10;
    }
    return unit;
}

bool discount_fits(const struct discount *discount, const struct unit_price *unit)
{
    return unit->currency[0] != '\0' &&
           (discount->currency[0] == '\0' ||
            currency_equal(discount->currency, unit->currency)) &&
           (!unit->measured || discount->amount == 0 || discount->amount < unit->list) &&
           (!discount->floor_is_cost || unit->cost >= 0) &&
           (!discount->matches_competitor ||
            (unit->competitor > 0 && unit->competitor < unit->list));
}

wide_money discount_floor(const struct discount *discount, const struct unit_price *unit)
{
    wide_money floor = discount->floor_is_cost ? unit->cost : discount->floor;
    return floor < unit->list ? floor : unit->list;
}

wide_money discount_steps(const struct discount *discount, uint32_t basis_points,
                          wide_money nanos, int64_t units, int32_t step)
{
    wide_money scale = (wide_money)step * DISCOUNT_WHOLE;
    wide_money exact = nanos * (DISCOUNT_WHOLE - basis_points) -
                       (wide_money)discount->amount * units * DISCOUNT_WHOLE;
    return exact > 0 ? money_divide(exact + scale / 2 - 1, scale) : 0;
}

bool discount_apply(const struct discount *discount, uint32_t basis_points,
                    const struct unit_price *unit, struct discounted *out)
{
    wide_money from = discount->matches_competitor ? unit->competitor : unit->list;
    wide_money floor = discount_floor(discount, unit);
    out->price = discount_steps(discount, basis_points, from, 1, unit->step) * unit->step;
    out->floored = out->price < floor;
    if (out->floored) {
        out->price = money_divide(floor + unit->step - 1, unit->step) * unit->step;
    }
    return out->price < unit->list;
}
