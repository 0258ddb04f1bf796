/* SPDX-License-Identifier: Apache-2.0 */
/* Decides how all shards read a query: the weight of each word by its rarity in the whole catalogue, the
 * corrections of words that no SKU has, and whether partial matches follow. The filter has no part in this, so
 * choosing a facet only narrows a result. It also finds the products of the excluded SKUs. */
#ifndef SOUK_SERVER_PIPELINE_SURVEY_H
#define SOUK_SERVER_PIPELINE_SURVEY_H

#include "server/pipeline/exclusions.h"
#include "server/pipeline/matches.h"

enum {
    SURVEY_CORRECTIONS_MAX = 4, /* words of one query */
};

/* The responses to one round. */
struct listing_replies {
    struct listing_page *pages;
    uint32_t count;
};

struct stage_survey {
    const struct stage_exclusions *exclusions;

    struct listing_replies replies;
    uint32_t rounds;
    struct listing_query query; /* with the words, their ranking and the exclusions */
    uint64_t sufficient;        /* all terms that may make a partial match */
    struct word_query *words;   /* NULL: there are none */
    struct word_spelling corrections[SURVEY_CORRECTIONS_MAX];
    uint32_t correction_count;
};

/* Opens a round that asks every SKU shard. */
MUST_USE enum status listing_ask_all(struct stage_env *env,
                                     const struct listing_query *query,
                                     struct hash_list favoured,
                                     struct listing_replies *replies);
void listing_replies_add(struct listing_replies *replies,
                         const struct recommend_reply *reply);
/* Adds to the query's exclusions as far as they fit. */
MUST_USE enum status listing_exclude(struct listing_query *query, struct hash_list hashes,
                                     const struct stage_env *env);

#endif
