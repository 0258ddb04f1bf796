/* SPDX-License-Identifier: Apache-2.0 */
/* Parses the customer's preferences. ONLY and NEVER join the request's filter, and PREFER boosts. */
#ifndef SOUK_SERVER_PIPELINE_PREFERENCES_H
#define SOUK_SERVER_PIPELINE_PREFERENCES_H

#include "server/pipeline/fallback.h"
#include "shard/customer/persona.h"
#include "shard/inventory/query/filter.h"

#define PREFERENCE_FACTOR 2.0 /* of a PREFER, as of a boost */

struct recommend_preference {
    struct slice name;
    enum persona_effect effect;
    const struct filter *items;
    struct slice items_text;
};

struct stage_preferences {
    const struct stage_context *context;
    const struct stage_fallback *fallback;

    struct recommend_preference *entries;
    uint32_t count;
    bool stale;      /* they are from `fallback`, and favour nothing */
    uint32_t boosts; /* bit i: preference i is a PREFER */
    struct filter_cost cost;
    /* The request's filter with as many preferences as fit into one, for the SKU shards. */
    struct slice filter_text;
    bool filter_narrows;
};

bool preferences_allow(const struct stage_preferences *preferences,
                       const struct inventory_sku *sku);
/* Bit i: preference i is a reason to show the SKU. `allowed`: it is known to pass them. */
uint32_t preferences_favouring(const struct stage_preferences *preferences,
                               const struct inventory_sku *sku, bool allowed);

#endif
