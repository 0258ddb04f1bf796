/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/inventory/query/item_facts.h"

__extension__ typedef __int128 nanos;

#define NANOS_PER_UNIT 1000000000

static nanos money_nanos(const struct inventory_money *money)
{
    return (nanos)money->units * NANOS_PER_UNIT + money->nanos;
}

static struct filter_fact fact_of_nanos(nanos value)
{
    nanos most = (nanos)INT64_MAX * NANOS_PER_UNIT;
    value = value > most ? most : value < -most ? -most : value;
    return filter_fact_number((int64_t)(value / NANOS_PER_UNIT),
                              (int32_t)(value % NANOS_PER_UNIT));
}

struct filter_fact item_facts_margin(const struct inventory_sku *sku)
{
    return sku->price.currency[0] != '\0' &&
                   strcmp(sku->price.currency, sku->cost.currency) == 0
               ? fact_of_nanos(money_nanos(&sku->price) - money_nanos(&sku->cost))
               : (struct filter_fact){0};
}

/* In two steps, since the margin times 10^11 may not fit. */
struct filter_fact item_facts_margin_percent(const struct inventory_sku *sku)
{
    nanos price = money_nanos(&sku->price);
    nanos scaled = (price - money_nanos(&sku->cost)) * 100;
    if (price <= 0 || !item_facts_margin(sku).present) {
        return (struct filter_fact){0};
    }
    nanos whole = scaled / price > -INT64_MAX ? scaled / price : -INT64_MAX;
    return fact_of_nanos(whole * NANOS_PER_UNIT +
                         scaled % price * NANOS_PER_UNIT / price);
}

struct filter_fact item_facts_cover(int64_t available, int64_t daily_demand)
{
    nanos most = (nanos)ITEM_COVER_DAYS_MAX * NANOS_PER_UNIT;
    if (daily_demand < 0) {
        return (struct filter_fact){0};
    }
    nanos days = available <= 0 ? 0
                 : daily_demand == 0
                     ? most
                     : (nanos)available * ITEM_DEMAND_ONE * NANOS_PER_UNIT / daily_demand;
    return fact_of_nanos(days < most ? days : most);
}

enum status item_facts_parse(struct slice text, struct arena *arena,
                             const struct filter **out_filter)
{
    static const struct filter_fact_name names[ITEM_FACTS] = {
        [ITEM_FACT_AVAILABLE] = {"stock.available", FILTER_FACT_NUMBER, NULL},
        [ITEM_FACT_MARGIN] = {"margin", FILTER_FACT_NUMBER, NULL},
        [ITEM_FACT_MARGIN_PERCENT] = {"margin_percent", FILTER_FACT_NUMBER, NULL},
        [ITEM_FACT_COVER] = {"stock.days_of_cover", FILTER_FACT_NUMBER, NULL},
    };
    static const struct filter_vocabulary vocabulary = {
        .sku = true, .names = names, .facts = (1U << ITEM_FACTS) - 1};
    struct problem problem;
    return filter_parse_facts(text, &vocabulary, arena, out_filter, &problem);
}
