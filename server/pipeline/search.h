/* SPDX-License-Identifier: Apache-2.0 */
/* Asks every shard for the partial scores of the tier's sources. */
#ifndef SOUK_SERVER_PIPELINE_SEARCH_H
#define SOUK_SERVER_PIPELINE_SEARCH_H

#include "server/pipeline/exclusions.h"
#include "server/pipeline/list_choice.h"
#include "server/pipeline/tokens.h"

enum {
    SEARCH_CONTENT_BASE = 40, /* of tier_list_length */
};

/* The results of one shard, or the sum of a node's. `sources` omits those that do not fit the query. */
struct search_result {
    const struct recommend_customer_found *customer; /* or */
    const struct recommend_sku_found *sku;
    uint32_t sources;
};

struct stage_search {
    const struct tier *tier;
    const struct stage_history *history;
    const struct stage_seeds *seeds;
    const struct stage_exclusions *exclusions;
    const struct stage_tokens *tokens;

    uint32_t
        sources; /* the tier's, without CONTENT or WORDS if no seed has such tokens */
    struct recommend_customer_search customer;
    struct recommend_sku_search sku;
    struct wanted_lists wanted; /* what the queries leave to neighbour lists */
    struct search_result *results;
    uint32_t result_count;
    uint64_t
        neighbours_key; /* as in recommend_page_reads, of the last search for NEIGHBOURS */
    bool neighbours_sampled; /* evidence counts of NEIGHBOURS are lower bounds */
    uint64_t seeds_sampled;  /* bit i: so are those of walks from seed i */
    uint64_t live_sampled;   /* the seeds that a walk without lists samples */
};

/* These add a request for each shard of their table that has not failed. */
MUST_USE enum status search_ask_customers(const struct recommend_customer_search *search,
                                          struct stage_env *env);
MUST_USE enum status search_ask_skus(const struct recommend_sku_search *search,
                                     struct stage_env *env);
/* These return the sources whose results have the query's shape, since others would spoil the sums. */
uint32_t search_customer_usable(const struct recommend_customer_found *found,
                                const struct recommend_customer_search *query);
uint32_t search_sku_usable(const struct recommend_sku_found *found,
                           const struct recommend_sku_search *query);

/* Whether the reason's evidence count is a lower bound because the search took a sample. */
bool search_sampled(const struct stage_search *search, uint64_t lists_sampled,
                    const struct recommend_reason *reason);

#endif
