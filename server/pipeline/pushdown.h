/* SPDX-License-Identifier: Apache-2.0 */
/* Builds the query with which SKU shards list eligible SKUs. Besides the request's filter it has
 * the upsell's, the rules that have excluded a candidate, and the groups that have no more room. */
#ifndef SOUK_SERVER_PIPELINE_PUSHDOWN_H
#define SOUK_SERVER_PIPELINE_PUSHDOWN_H

#include "server/pipeline/selection.h"

struct stage_pushdown {
    const struct stage_preferences *preferences;
    const struct stage_targeting *targeting;
    const struct stage_products *products;
    const struct stage_upsell *upsell;
    const struct stage_selection *selection;

    struct slice filter;
    struct hash_list closed; /* terms of products and diversity groups */
    uint32_t filter_version;
    uint32_t closed_version;
};

/* Makes `ask` a request for one slice, with the cursor and limits of `slice`. */
MUST_USE enum status pushdown_ask(const struct stage_pushdown *pushdown,
                                  struct stage_env *env, struct recommend_ask *ask,
                                  struct eligibility_query slice);

#endif
