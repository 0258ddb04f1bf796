/* SPDX-License-Identifier: Apache-2.0 */
/* From the texts of a SKU to the rules whose `items` may match it. */
#ifndef SOUK_SHARD_MERCHANDISING_RULE_INDEX_H
#define SOUK_SHARD_MERCHANDISING_RULE_INDEX_H

#include "shard/merchandising/rules.h"

/* The arena must have no limit. */
const struct rule_index *rule_index_new(const struct rule *rules, uint32_t count,
                                        struct arena *arena);
/* Every rule that matches is among them. */
void rule_index_find(const struct rule_index *index, const struct inventory_sku *sku,
                     struct rule_set *out_rules);

#endif
