/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/inventory/query/item_facts.h"

enum status item_facts_parse(struct slice text, struct arena *arena,
                             const struct filter **out_filter)
{
    static const struct filter_fact_name names[ITEM_FACTS] = {
        [ITEM_FACT_AVAILABLE] = {"stock.available", FILTER_FACT_NUMBER, NULL},
    };
    static const struct filter_vocabulary vocabulary = {
        .sku = true, .names = names, .facts = (1U << ITEM_FACTS) - 1};
    struct problem problem;
    return filter_parse_facts(text, &vocabulary, arena, out_filter, &problem);
}
