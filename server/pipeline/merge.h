/* SPDX-License-Identifier: Apache-2.0 */
/* Adds up the shards' partial scores, source by source. */
#ifndef SOUK_SERVER_PIPELINE_MERGE_H
#define SOUK_SERVER_PIPELINE_MERGE_H

#include "server/pipeline/search.h"

/* Unset for sources that the tier does not have. */
struct merged_scores {
    struct recommend_partial neighbours;
    struct walk_partial walk;
    struct walk_partial walk_then;
    struct recommend_partial content;
    struct recommend_partial words;
    struct arrivals_list arrivals;

    /* Set by the stage `lists`. */
    uint32_t older_seeds; /* whose votes follow those of `walk`, for the ranker alone */
    uint32_t
        nearest_max; /* of a seed's votes, so many are known to be its best; 0: all */
    bool lists_truncated; /* a live search would find more */
};

struct stage_merge {
    const struct tier *tier;
    const struct stage_search *search;

    struct merged_scores *scores; /* NULL until a tier has a source on the shards */
};

#endif
