/* SPDX-License-Identifier: Apache-2.0 */
/* Appends the tier's blended list to the queue of candidates, each item once. What a later tier or a
 * longer list adds comes after the earlier candidates and scores no higher. Given items are queued
 * before any is checked, in the order that the tiers would have found them. */
#ifndef SOUK_SERVER_PIPELINE_CANDIDATES_H
#define SOUK_SERVER_PIPELINE_CANDIDATES_H

#include "server/pipeline/exclusions.h"
#include "server/pipeline/listing.h"
#include "server/pipeline/sources.h"

struct candidate {
    const struct recommend_ranked_item *item;
    bool fallback; /* from a later tier, or from no source */
    uint32_t
        replaces; /* of an alternate: 1 + the place of its dropped sibling among the batch's candidates */
    /* With a product, the stage `stock` chooses the variant. Otherwise the item is a SKU. */
    struct variant_query variants;
};

struct stage_candidates {
    const struct tier *tier;
    const struct stage_history *history;
    const struct stage_seeds *seeds;
    const struct stage_exclusions *exclusions;
    const struct stage_search *search;
    const struct stage_lists *lists;
    const struct stage_matches *matches;
    const struct stage_listing *listing;

    struct candidate *queue;
    uint32_t count;
    uint32_t capacity;
    struct hash_index index; /* into the queue */
    struct hash_index given; /* into plan.given */
    struct hash_index given_items;
    struct hash_index reopened; /* queued products with variants that were not tried */
    struct sources_output sources;
};

/* What the current tier's sources rank, without an arena. */
struct sources_input candidates_input(const struct stage_candidates *self,
                                      const struct stage_env *env);
/* Whether neighbour lists have left some of the given items unranked. */
bool candidates_need_live_search(const struct stage_candidates *candidates);
/* Whether the SKU is neither queued nor excluded, by itself or with its product. */
bool candidates_is_new(const struct stage_candidates *candidates, uint64_t sku_hash,
                       uint64_t item);
/* Queues a SKU that no source has ranked. A SKU is queued only once. */
MUST_USE enum status candidates_add_unranked(struct stage_candidates *candidates,
                                             uint64_t sku_hash, struct arena *arena);

/* Queues the other variants of a shown SKU, with its score and reasons, as long as the queue is shorter than `end`. */
MUST_USE enum status candidates_add_siblings(struct stage_candidates *candidates,
                                             struct candidate shown, uint32_t end);
/* Likewise for the variants of reopened products, without a rank. */
MUST_USE enum status candidates_add_untried(struct stage_candidates *candidates,
                                            uint32_t end);

/* The candidate with a copy of its item that names this SKU. `arena` has no limit. */
struct candidate candidate_as(struct candidate candidate, uint64_t sku_hash,
                              struct arena *arena);

#endif
