/* SPDX-License-Identifier: Apache-2.0 */
/* Asks the SKU shards for the best matches of the request's query, in the tier that has the source
 * QUERY. The tier's other sources then rank within those. It follows the search, so that the matches
 * that evidence favours are among them however many there are (shard/recommend/matches.h).
 * It runs only where the stage `listing` cannot: below feature level 4, and in a later tier. */
#ifndef SOUK_SERVER_PIPELINE_MATCHES_H
#define SOUK_SERVER_PIPELINE_MATCHES_H

#include "server/pipeline/merge.h"
#include "server/pipeline/preferences.h"
#include "shard/recommend/matches.h"

struct stage_matches {
    const struct tier *tier;
    const struct stage_history *history;
    const struct stage_preferences *preferences;
    const struct stage_merge *merge;

    struct match_picker *picker; /* NULL until the shards are asked */
    uint64_t total;              /* of all shards */
    struct match_pool pool;
};

/* What similar sessions and customers took, the best sellers, and the actor's own items. */
MUST_USE enum status matches_favoured(const struct stage_matches *self,
                                      const struct stage_env *env,
                                      struct hash_list *out_list);
/* Sets the query's stock, and those of the favoured that the shard owns. */
MUST_USE enum status matches_narrow(const struct stage_env *env, unsigned shard,
                                    struct hash_list favoured,
                                    struct eligibility_query *query);

/* Whether the pool has every match. */
static inline bool matches_complete(const struct stage_matches *matches)
{
    return matches->picker != NULL && matches->total == matches->pool.skus.count;
}

#endif
