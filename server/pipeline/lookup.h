/* SPDX-License-Identifier: Apache-2.0 */
/* Asks the owners of hashes which SKU and product each stands for. It serves two stages. */
#ifndef SOUK_SERVER_PIPELINE_LOOKUP_H
#define SOUK_SERVER_PIPELINE_LOOKUP_H

#include "server/pipeline/stage.h"

struct sku_lookup {
    uint64_t *hashes;
    uint64_t **targets; /* where the result for each hash goes */
    struct eligibility_identity *found;
    uint32_t count;
};

MUST_USE enum status sku_lookup_init(struct sku_lookup *lookup, uint32_t capacity,
                                     const struct stage_env *env);
void sku_lookup_add(struct sku_lookup *lookup, uint64_t hash, uint64_t *target);
/* Returns false if the reply has no results. */
bool sku_lookup_reply(struct sku_lookup *lookup, const struct recommend_ask *ask,
                      const struct recommend_reply *reply);
/* Writes the SKU hashes or the products that were found to their targets. The last one wins. */
void sku_lookup_store(const struct sku_lookup *lookup, bool products);

/* Fills the lookup with the ids of the request that may be aliases or GTINs. Its targets are copies
 * of the plan's lists, to which the plan then points. */
MUST_USE enum status aliases_collect(struct sku_lookup *lookup,
                                     struct recommend_plan *plan,
                                     const struct stage_env *env);
/* Whether one of the request's ids is likely an alias, so that its failure costs coverage. */
bool aliases_likely(const struct stage_env *env, const struct recommend_ask *ask);

#endif
