/* SPDX-License-Identifier: Apache-2.0 */
/* Ranks each source of a tier and blends the lists. Exclusions apply before a list is cut, so that
 * it is as long as it can be. Part of the candidates stage. */
#ifndef SOUK_SERVER_PIPELINE_SOURCES_H
#define SOUK_SERVER_PIPELINE_SOURCES_H

#include "server/pipeline/lists.h"
#include "server/pipeline/matches.h"

/* One per source of the placement, in its order. */
struct recommend_source_report {
    bool asked;
    uint32_t weight;     /* as adapted, rounded, at least 1; 0: the placement's own */
    uint32_t candidates; /* that it named, before the blend and the stock check */
};

struct sources_input {
    const struct stage_env *env;
    struct arena *arena;
    const struct stage_history *history;
    const struct stage_seeds *seeds;
    const struct stage_search *search;
    const struct merged_scores *scores;
    const struct match_pool *matches;
    const struct hash_index *given;
    struct tier tier;
    struct hash_list excluded; /* sorted */
    uint32_t length_min;       /* of the lists */
};

struct rerank_pool;

struct sources_output {
    struct recommend_source_report reports[PLACEMENT_SOURCES_MAX];
    const struct rerank_pool *pool; /* the first that the ranker scored; or NULL */
    bool truncated;                 /* longer lists would have more items */
    bool content_truncated;         /* the shards have more similar SKUs than they sent */
};

struct sources_lists {
    struct recommend_ranked blend;
    struct recommend_ranked of_source[RECOMMEND_SOURCES]; /* empty if it did not run */
};

/* TOO_LARGE, QUANTITY_OVERFLOW. */
MUST_USE enum status sources_blend(const struct sources_input *in,
                                   struct sources_output *out,
                                   struct sources_lists *out_lists);
/* What TRENDING or POPULAR counts: at the request's places, or everywhere. */
struct trending_query sources_trending_query(const struct stage_env *env, bool local,
                                             bool popular);
/* SKUs created earlier are no arrivals. */
int64_t sources_arrivals_from_ms(const struct stage_env *env);

/* The SKUs that ARRIVALS ranks, if the tier has that source. */
const struct arrivals_list *sources_arrivals(const struct sources_input *in);

#endif
