/* SPDX-License-Identifier: Apache-2.0 */
/* Asks the SKU shards for the best matches of a search and for those that evidence favours, and merges them. The
 * shards apply the filter, the preferences and the exclusion rules. If too many are dropped all the same, the
 * stage runs again for those that follow. */
#ifndef SOUK_SERVER_PIPELINE_LISTING_H
#define SOUK_SERVER_PIPELINE_LISTING_H

#include "server/pipeline/listing_kits.h"
#include "server/pipeline/survey.h"
#include "server/pipeline/targeting.h"

struct stage_listing {
    const struct stage_targeting *targeting;
    const struct stage_matches *matches;
    const struct stage_survey *survey;

    struct listing_query query;
    struct hash_list favoured;
    struct listing_replies replies;
    struct listing_kits kits;
    uint32_t kit_count; /* among the matches of the first pass */
    bool approximate;   /* the shards count SKUs that later stages may drop */
    uint32_t
        skipped; /* candidates of earlier pages that are not checked; set by the schedule */
    uint32_t passes;
    bool continues;              /* the next pass is due */
    bool more;                   /* the shards have further matches */
    struct listing_match *found; /* of this pass, best first */
    uint32_t count;
    struct hash_index relevances; /* of the SKUs of all passes */
    struct hash_index places;     /* in `found` */
    struct match_pool pool;       /* what the sources rank */
};

/* What the sources rank for a match. */
static inline uint64_t listing_item(const struct recommend_plan *plan,
                                    const struct listing_match *match)
{
    return plan->by_product ? match->group : match->sku_hash;
}

/* Prepares another pass, which leaves out these SKUs and products, and the SKUs with the `closed` terms. */
MUST_USE enum status listing_continue(struct stage_listing *listing,
                                      const struct stage_env *env, struct hash_list seen,
                                      struct hash_list closed);
/* Whether the SKU was listed although it lacks a word of the query. */
bool listing_is_partial(const struct stage_listing *listing, uint64_t sku_hash);

uint32_t listing_kit_count(const struct listing_replies *replies);

/* Returns NULL if the SKU is not in `found`. */
const struct listing_match *listing_match_of(const struct stage_listing *listing,
                                             uint64_t sku_hash);

#endif
