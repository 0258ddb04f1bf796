/* SPDX-License-Identifier: Apache-2.0 */
/* The fields that a condition on items has beyond a SKU's, as a SKU shard evaluates them. Pure. */
#ifndef SOUK_SHARD_INVENTORY_QUERY_ITEM_FACTS_H
#define SOUK_SHARD_INVENTORY_QUERY_ITEM_FACTS_H

#include "shard/inventory/query/filter.h"

enum item_fact {
    ITEM_FACT_AVAILABLE, /* stock.available */
    ITEM_FACT_MARGIN,
    ITEM_FACT_MARGIN_PERCENT,
    ITEM_FACT_COVER, /* stock.days_of_cover */
    ITEM_FACTS,
};

enum {
    ITEM_DEMAND_ONE = 1000000, /* a daily demand of one unit */
    ITEM_DEMAND_UNKNOWN = -1,
    ITEM_COVER_DAYS_MAX = 9999, /* also that of stock without demand */
};

/* Missing for a SKU whose stock is not tracked, which has INT64_MAX units. */
static inline struct filter_fact item_facts_available(int64_t available)
{
    return available != INT64_MAX ? filter_fact_number(available, 0)
                                  : (struct filter_fact){0};
}
/* Price minus cost, and that in percent of the price. Missing unless both have one currency. */
struct filter_fact item_facts_margin(const struct inventory_sku *sku);
struct filter_fact item_facts_margin_percent(const struct inventory_sku *sku);
/* Missing if the demand is unknown. */
struct filter_fact item_facts_cover(int64_t available, int64_t daily_demand);

/* As filter_parse_at. The result's facts are indexed by enum item_fact. */
MUST_USE enum status item_facts_parse(struct slice text, int64_t now_ms,
                                      struct arena *arena,
                                      const struct filter **out_filter);

void item_facts_of(const struct inventory_sku *sku, int64_t available,
                   int64_t daily_demand, struct filter_fact out[static ITEM_FACTS]);

/* As filter_parse_at, for the filter of a recommendation. Its only fact is offered_price. */
MUST_USE enum status offer_filter_parse(struct slice text, int64_t now_ms,
                                        struct arena *arena,
                                        const struct filter **out_filter,
                                        struct problem *problem);
bool offer_filter_match(const struct filter *filter, const struct inventory_sku *sku,
                        const struct inventory_money *offered);

#endif
