/* SPDX-License-Identifier: Apache-2.0 */
/* Asks the SKU shards for the best matches of the request's query, in the tier that has the source
 * QUERY. The tier's other sources then rank within those. It follows the search, so that the matches
 * that evidence favours are among them however many there are (shard/recommend/matches.h). */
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

/* Whether the pool has every match. */
static inline bool matches_complete(const struct stage_matches *matches)
{
    return matches->picker != NULL && matches->total == matches->pool.skus.count;
}

#endif
