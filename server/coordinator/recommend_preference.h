/* SPDX-License-Identifier: Apache-2.0 */
/* A customer's preferences in a recommendation: ONLY and NEVER join its filter, PREFER boosts. */
#ifndef SOUK_SERVER_COORDINATOR_RECOMMEND_PREFERENCE_H
#define SOUK_SERVER_COORDINATOR_RECOMMEND_PREFERENCE_H

#include "server/coordinator/recommend_plan.h"
#include "shard/customer/persona.h"
#include "shard/inventory/query/filter.h"

struct recommend_flow;

struct recommend_preference {
    struct slice name;
    enum persona_effect effect;
    struct slice text;
    const struct filter *items;
};

struct recommend_preferences {
    recommend_filter *request_filter; /* the plan's, before they took its place */
    const void *request_context;
    struct filter_cost cost;
    uint32_t count;
    struct recommend_preference entries[];
};

/* Keeps the persona's preferences, which must outlive the flow. False past the arena's limit. */
bool recommend_preferences_take(struct recommend_flow *flow,
                                const struct persona *persona);
/* Puts them into effect when CONTEXT ends. */
void recommend_preferences_apply(struct recommend_flow *flow);
/* Bit i: preference i is a reason to show the SKU. `allowed`: it is known to pass them. */
uint32_t recommend_preferences_favours(const struct recommend_preferences *all,
                                       const struct inventory_sku *sku, bool allowed);

#endif
