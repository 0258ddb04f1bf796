/* SPDX-License-Identifier: Apache-2.0 */
/* The fields that a condition on items has beyond a SKU's, as a SKU shard evaluates them. Pure. */
#ifndef SOUK_SHARD_INVENTORY_QUERY_ITEM_FACTS_H
#define SOUK_SHARD_INVENTORY_QUERY_ITEM_FACTS_H

#include "shard/inventory/query/filter.h"

enum item_fact {
    ITEM_FACT_AVAILABLE, /* stock.available */
    ITEM_FACTS,
};

/* As filter_parse. The result's facts are indexed by enum item_fact. */
MUST_USE enum status item_facts_parse(struct slice text, struct arena *arena,
                                      const struct filter **out_filter);

#endif
