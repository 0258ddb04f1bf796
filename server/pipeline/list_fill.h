/* SPDX-License-Identifier: Apache-2.0 */
/* One round of searches that builds a few neighbour lists. A helper of the stage `lists`. */
#ifndef SOUK_SERVER_PIPELINE_LIST_FILL_H
#define SOUK_SERVER_PIPELINE_LIST_FILL_H

#include "server/pipeline/search.h"

enum {
    FILL_WALKS_MAX = 8,
    FILL_TOKEN_SEARCHES_MAX = 4,
};

/* A list on its way through the stage. */
struct list_slot {
    const struct wanted_list *wanted;
    struct neighbour_list list;
    bool ready;
    bool invalidated;
    bool complete; /* it was built from all shards */
};

struct token_fill {
    struct list_slot *slot;
    uint32_t asks_end; /* in the round */
    uint32_t replies;
    uint32_t length;
    bool by_product;
    const struct recommend_sku_found *last; /* a sum comes once for each of its shards */
    struct best_item *best;
    uint32_t best_count;
};

/* The caller sets the first two members and zeroes the others. */
struct list_fill {
    struct arena *scratch; /* for the round, and for the lists that it builds */
    /* Not 0: the walks serve only this request, and visit at most so many customers of a seed. */
    uint32_t private_sample;

    struct list_slot *slots[FILL_WALKS_MAX + FILL_TOKEN_SEARCHES_MAX];
    uint32_t slot_count;
    uint32_t walk_count;
    uint32_t customers; /* the sample size that its walks share */
    double reads;
    uint64_t buckets; /* that have replied */
    uint32_t walk_replies;
    const struct walk_partial
        *partials[SHARD_MAP_VIRTUAL_BUCKETS]; /* with a seed for each slot */
    uint32_t partial_count;
    struct token_fill tokens[FILL_TOKEN_SEARCHES_MAX];
    uint32_t token_count;
};

/* Adds the list if the round has room for it. An empty round has. */
void list_fill_offer(struct list_fill *fill, struct list_slot *slot,
                     const struct stage_search *search, const struct stage_env *env);
MUST_USE enum status list_fill_ask(struct list_fill *fill,
                                   const struct stage_search *search,
                                   struct stage_env *env);
/* Takes a successful reply. INVALID if it does not fit the request; TOO_LARGE. */
MUST_USE enum status list_fill_reply(struct list_fill *fill,
                                     const struct recommend_ask *ask,
                                     const struct recommend_reply *reply);
/* Sets the votes of each slot's list. */
MUST_USE enum status list_fill_finish(struct list_fill *fill,
                                      const struct stage_env *env);

#endif
