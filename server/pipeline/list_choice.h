/* SPDX-License-Identifier: Apache-2.0 */
/* Chooses the neighbour lists that replace a tier's searches, and rewrites the searches so that they
 * check those lists and find only the rest. A helper of the stage `search`. */
#ifndef SOUK_SERVER_PIPELINE_LIST_CHOICE_H
#define SOUK_SERVER_PIPELINE_LIST_CHOICE_H

#include "server/pipeline/seeds.h"
#include "server/pipeline/tier.h"
#include "shard/recommend/list_cache.h"

struct wanted_list {
    struct list_key key;
    uint32_t seed;   /* its index among the seeds, or in its query by tokens */
    uint32_t length; /* votes that the request reads */
    int64_t degree;  /* as in neighbour_list */
    /* Its keys in the check of its table. */
    uint32_t first_key;
    uint32_t key_count;
};

struct wanted_lists {
    struct wanted_list *lists;
    uint32_t count;
    uint32_t sources;
    /* They omit seeds that weigh too little, or tokens that a live search reaches. */
    bool partial;
};

static inline enum shard_map_table list_table(const struct wanted_list *list)
{
    return (SOURCES_BY_WALKS >> list->key.source & 1) != 0 ? SHARD_MAP_CUSTOMER
                                                           : SHARD_MAP_SKU;
}

/* Whether the walk that builds a list visits only some of the seed's customers. */
bool list_is_sampled(const struct recommend_plan *plan, int64_t degree);
/* The sample size of that walk. */
uint32_t list_walk_customers(const struct recommend_plan *plan, int64_t degree);
/* The search that builds a list of CONTENT or WORDS. */
void list_token_query(const struct wanted_list *list,
                      const struct recommend_sku_search *search,
                      const struct stage_env *env, struct content_query *out);

/* `out` is zeroed. */
MUST_USE enum status lists_choose(const struct stage_seeds *seeds,
                                  const struct stage_env *env,
                                  struct recommend_customer_search *customer,
                                  struct recommend_sku_search *sku,
                                  struct wanted_lists *out);

#endif
