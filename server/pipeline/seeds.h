/* SPDX-License-Identifier: Apache-2.0 */
/* Chooses what the sources start from: the request's items, the session's clicks and the customer's
 * history, in this order and newest first. A placement that uses the history takes all three, so
 * that a page view adds to what is known. The others take the first that is present. */
#ifndef SOUK_SERVER_PIPELINE_SEEDS_H
#define SOUK_SERVER_PIPELINE_SEEDS_H

#include "server/pipeline/pooling.h"

/* Numbered as souk.v1.AnswerSeedOrigin. */
enum recommend_seed_origin {
    RECOMMEND_SEED_REQUEST = 1,
    RECOMMEND_SEED_SESSION_ITEMS = 2,
    RECOMMEND_SEED_RECORDED_SESSION = 3,
    RECOMMEND_SEED_HISTORY = 4,
};

struct stage_seeds {
    const struct stage_pooling *pooling;

    const struct stage_history *history;       /* of items */
    uint64_t hashes[RECOMMEND_FLOW_SEEDS_MAX]; /* items */
    uint64_t
        skus[RECOMMEND_FLOW_SEEDS_MAX]; /* that stand for the first `count` of them */
    enum recommend_seed_origin origins[RECOMMEND_FLOW_SEEDS_MAX];
    uint32_t count;
    /* For NEIGHBOURS, oldest first. Without a session, the request's seeds serve as its clicks. */
    uint64_t clicks[RECOMMEND_CLICKS_MAX];
    uint64_t click_skus[RECOMMEND_CLICKS_MAX];
    uint32_t click_count;
    enum recommend_seed_origin click_origin;
    /* Within the budget, a walk without lists starts from so many seeds and visits so many customers
     * of each. */
    uint32_t walk_count;
    uint32_t walk_customers;
    /* Bit i: seed i has a neighbour list, or is rarely bought and walked beside the lists. */
    uint64_t listed;
    uint64_t rare;
    double history_length; /* habit_length; set if any seed is listed */
    uint32_t
        older_count;  /* further items of the history in `hashes`, for the ranker alone */
    uint32_t sources; /* the set of sources that have the input they need */
    bool degraded;    /* the plan is, and the placement has lost a source by it */
};

/* The number of customers from which a SKU has neighbour lists for the walks. */
int64_t seeds_listed_from(double history_length);
uint32_t seeds_count_from(const struct stage_seeds *seeds,
                          enum recommend_seed_origin origin);
/* The SKU that stands for a seed or click. Any other hash is returned as it is. */
uint64_t seeds_sku(const struct stage_seeds *seeds, uint64_t item);
/* One weight per seed. Each origin starts at the full weight and decays. */
void seeds_weigh(const struct stage_seeds *seeds, uint32_t decay_percent,
                 uint32_t out_weights[static RECOMMEND_FLOW_SEEDS_MAX]);

#endif
