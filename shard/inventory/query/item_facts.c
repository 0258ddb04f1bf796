/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/inventory/query/item_facts.h"

#include "shard/inventory/money.h"

static struct filter_fact fact_of_nanos(wide_money value)
{
    wide_money most = (wide_money)INT64_MAX * MONEY_NANOS;
    value = value > most ? most : value < -most ? -most : value;
    return filter_fact_number((int64_t)(value / MONEY_NANOS),
                              (int32_t)(value % MONEY_NANOS));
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
    wide_money price = money_nanos(&sku->price);
    wide_money scaled = (price - money_nanos(&sku->cost)) * 100;
    if (price <= 0 || !item_facts_margin(sku).present) {
        return (struct filter_fact){0};
    }
    wide_money whole = scaled / price > -INT64_MAX ? scaled / price : -INT64_MAX;
    return fact_of_nanos(whole * MONEY_NANOS + scaled % price * MONEY_NANOS / price);
}

struct filter_fact item_facts_cover(int64_t available, int64_t daily_demand)
{
    wide_money most = (wide_money)ITEM_COVER_DAYS_MAX * MONEY_NANOS;
    if (daily_demand < 0) {
        return (struct filter_fact){0};
    }
    wide_money days = available <= 0      ? 0
                      : daily_demand == 0 ? most
                                          : (wide_money)available * ITEM_DEMAND_ONE *
                                                MONEY_NANOS / daily_demand;
    return fact_of_nanos(days < most ? days : most);
}

void item_facts_of(const struct inventory_sku *sku, int64_t available,
                   int64_t daily_demand, struct filter_fact out[static ITEM_FACTS])
{
    out[ITEM_FACT_AVAILABLE] = item_facts_available(available);
    out[ITEM_FACT_MARGIN] = item_facts_margin(sku);
    out[ITEM_FACT_MARGIN_PERCENT] = item_facts_margin_percent(sku);
    out[ITEM_FACT_COVER] = item_facts_cover(available, daily_demand);
}

enum status item_facts_parse(struct slice text, int64_t now_ms, struct arena *arena,
                             const struct filter **out_filter)
{
    static const struct filter_fact_name names[ITEM_FACTS] = {
        [ITEM_FACT_AVAILABLE] = {"stock.available", .kind = FILTER_FACT_NUMBER},
        [ITEM_FACT_MARGIN] = {"margin", .kind = FILTER_FACT_NUMBER},
        [ITEM_FACT_MARGIN_PERCENT] = {"margin_percent", .kind = FILTER_FACT_NUMBER},
        [ITEM_FACT_COVER] = {"stock.days_of_cover", .kind = FILTER_FACT_NUMBER},
    };
    const struct filter_vocabulary vocabulary = {
        .sku = true, .now_ms = now_ms, .names = names, .facts = (1U << ITEM_FACTS) - 1};
    struct problem problem;
    return filter_parse_facts(text, &vocabulary, arena, out_filter, &problem);
}

/* The index must not take it for one of the others. */
enum {
    OFFER_FACT = ITEM_FACTS,
};

enum status offer_filter_parse(struct slice text, int64_t now_ms, struct arena *arena,
                               const struct filter **out_filter, struct problem *problem)
{
    static const struct filter_fact_name names[] = {
        [OFFER_FACT] = {"offered_price", .kind = FILTER_FACT_NUMBER}};
    const struct filter_vocabulary vocabulary = {
        .sku = true, .now_ms = now_ms, .names = names, .facts = 1U << OFFER_FACT};
    return filter_parse_facts(text, &vocabulary, arena, out_filter, problem);
}

bool offer_filter_match(const struct filter *filter, const struct inventory_sku *sku,
                        const struct inventory_money *offered)
{
    struct filter_fact facts[OFFER_FACT + 1];
    facts[OFFER_FACT] = filter_fact_number(offered->units, offered->nanos);
    facts[OFFER_FACT].present = money_given(offered);
    return filter_match_facts(filter, sku, facts);
}
