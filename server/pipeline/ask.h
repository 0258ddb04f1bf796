/* SPDX-License-Identifier: Apache-2.0 */
/* The requests that a recommendation sends to shards, and their replies. */
#ifndef SOUK_SERVER_PIPELINE_ASK_H
#define SOUK_SERVER_PIPELINE_ASK_H

#include "server/pipeline/recommend_plan.h"
#include "shard/customer/customer.h"
#include "shard/inventory/listing.h"

enum {
    RECOMMEND_CLICKS_READ_MAX = 50, /* of the recorded session */
    RECOMMEND_CATALOGUE_PAGE = 200,
};

/* X(NAME, "name on the wire"). Deadlines and reported times are per phase. A phase lasts until a
 * stage opens the next round. */
#define RECOMMEND_PHASE_TABLE(X)                                                         \
    X(CONTEXT, "context")                                                                \
    X(TOKENS, "tokens")                                                                  \
    X(SEARCH, "search")                                                                  \
    X(MERGE, "merge")                                                                    \
    X(RANK, "rank")                                                                      \
    X(LOOKUP, "lookup")                                                                  \
    X(ELIGIBLE, "eligible")                                                              \
    X(CATALOGUE, "catalogue")                                                            \
    X(DONE, "done")

enum recommend_phase {
#define RECOMMEND_PHASE_ENUM(name, text) RECOMMEND_##name,
    RECOMMEND_PHASE_TABLE(RECOMMEND_PHASE_ENUM)
#undef RECOMMEND_PHASE_ENUM
    RECOMMEND_PHASES,
};

/* Whether a CONTEXT request also reads the customer's history. */
enum recommend_actions {
    RECOMMEND_ACTIONS_NONE,
    RECOMMEND_ACTIONS_WITHOUT_CLICKS, /* only if no session is open */
    RECOMMEND_ACTIONS_ALWAYS,
    RECOMMEND_ACTIONS_AND_OLDER, /* and the purchases that are too old to be kept */
};

/* A request to one shard. It lives in the flow's arena and does not change once it is handed out,
 * so a late shard may still read it. */
struct recommend_ask {
    enum recommend_phase kind; /* any but MERGE and DONE */
    uint32_t round;            /* replies of an earlier round are ignored */
    uint32_t slot;             /* index in the round */
    enum shard_map_table table;
    unsigned shard;       /* index in the map */
    uint64_t deadline_us; /* monotonic */
    uint64_t asked_us;
    enum recommend_actions actions; /* CONTEXT */
    int64_t impressions_after_ms;   /* CONTEXT: if not 0, it reads impressions instead */
    uint32_t facts_wants; /* CONTEXT: likewise for facts (shard/insight/facts.h) */
    int64_t facts_now_ms;
    /* CONTEXT: a sub-profile or linked visitor; NULL: the actor. */
    const struct hash128 *member;
    bool stale; /* CONTEXT: any replica may reply, without a leader or a majority */
    /* SEARCH of a customer shard, with the buckets of its range. */
    const struct recommend_customer_search *customer_search;
    /* SEARCH of a SKU shard. SKU ranges are not aligned to buckets, so it names all of them. */
    const struct recommend_sku_search *sku_search;
    const uint64_t *sku_hashes; /* TOKENS, RANK, LOOKUP */
    const uint32_t *indexes;    /* of each hash, in the stage's own list */
    uint32_t sku_hash_count;
    enum recommend_stock stock; /* RANK, CATALOGUE */
    bool brief;                 /* RANK: omit the attributes */
    struct slice page_token;    /* CATALOGUE */
    uint32_t look_max;          /* CATALOGUE: SKUs that the shard may examine */
    /* ELIGIBLE, and CATALOGUE from feature level 2. The flow keeps nothing of the reply. */
    const struct eligibility_query *eligibility;
    const struct listing_query *listing; /* LOOKUP, instead of hashes */
    bool scans; /* a slice of a long scan: the caller limits how many run at once */
    bool
        fills_walks; /* SEARCH for all votes of some seeds, which the flow cuts to lists */
};

/* Whether the reply's memory may be freed as soon as the flow has taken it. */
static inline bool recommend_ask_is_transient(const struct recommend_ask *ask)
{
    return ask->eligibility != NULL || ask->fills_walks;
}

/* Members of other kinds are ignored. Lists are in the order of the request. */
struct recommend_reply {
    enum status status;
    uint64_t range_epoch;
    uint64_t applied_index;
    int64_t log_time_ms;
    bool by_follower;
    const struct customer_context *context;        /* CONTEXT */
    const struct customer_actions *actions;        /* CONTEXT; NULL: none */
    const struct customer_impression *impressions; /* CONTEXT */
    uint32_t impression_count;
    const struct facts *facts;             /* CONTEXT */
    const struct recommend_tokens *tokens; /* TOKENS */
    uint32_t tokens_count;
    const struct recommend_customer_found *customer; /* SEARCH, customer shard */
    const struct recommend_sku_found *sku;           /* SEARCH, SKU shard */
    /* SEARCH: that result is the sum of several shards, whose replies come in a row and all point to
     * it. This shard named `item_count` items. */
    bool summed;
    uint64_t item_count;
    const struct inventory_availability *availabilities; /* RANK */
    uint32_t availability_count;
    struct slice location_missing;    /* RANK: a location that the shard does not know */
    const struct inventory_sku *skus; /* CATALOGUE */
    uint32_t sku_count;
    uint32_t looked; /* CATALOGUE: SKUs examined to find these */
    struct slice next_page_token;
    const struct eligibility_slice *eligible;      /* of a request with `eligibility` */
    const struct eligibility_identity *identities; /* LOOKUP */
    const struct listing_page *listing;
};

#endif
