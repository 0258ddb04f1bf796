/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The question of one recommendation: what is asked, for whom, from which sources, by
 * when. Filled by the service, read by the flow; plain and borrowed for the flow's life.
 * SKUs are named by their key hash.
 */
#ifndef SOUK_SERVER_PIPELINE_RECOMMEND_PLAN_H
#define SOUK_SERVER_PIPELINE_RECOMMEND_PLAN_H

#include <stdbool.h>
#include <stdint.h>

#include "server/coordinator/shard_map.h"
#include "shard/base/hash.h"
#include "shard/inventory/listing.h"
#include "shard/inventory/price_book.h"
#include "shard/inventory/query.h"
#include "shard/merchandising/condition.h"
#include "shard/ranker/ranker.h"
#include "shard/recommend/sources.h"
#include "shard/recommend/trending.h"

enum {
    RECOMMEND_FLOW_COUNT_MAX = 200,
    RECOMMEND_FLOW_OFFSET_MAX = 10000,
    RECOMMEND_FLOW_GIVEN_MAX = 500,
    RECOMMEND_FLOW_SEEDS_MAX = WALK_SEEDS_MAX,
    RECOMMEND_FLOW_PLACES_MAX = TRENDING_TABLES_MAX,
};

/* Numbered as souk.v1.StockMode. */
enum recommend_stock {
    RECOMMEND_STOCK_NONE = 1,    /* shown whatever the stock, if ACTIVE */
    RECOMMEND_STOCK_INDEXED = 2, /* as VERIFIED, but any copy of the stock may be asked */
    RECOMMEND_STOCK_VERIFIED = 3, /* shown only when its owner says it can be had */
};

struct recommend_neighbours_options {
    uint32_t candidates; /* m, over all buckets */
    uint32_t neighbours; /* k, over all buckets */
    uint32_t clicks_max; /* L, 1 .. RECOMMEND_CLICKS_MAX */
    bool positional;     /* search.h; every node must be at FEATURE_LEVEL_2 */
};
struct recommend_walk_options {
    uint32_t customers;        /* m per seed, over all buckets */
    uint32_t nearest;          /* N, 1 .. WALK_NEAREST_MAX */
    uint32_t power_quarters;   /* 4a */
    uint32_t power_hundredths; /* 100b */
    uint32_t window;           /* of WALK_THEN, 1 .. WALK_WINDOW_MAX */
    uint32_t seeds_max;        /* 1 .. RECOMMEND_FLOW_SEEDS_MAX; of every source */
    /* What a seed's voice keeps per seed before it, 1 .. 100: the newest matter most. */
    uint32_t decay_percent;
    uint32_t then_decay_percent; /* of WALK_THEN and CONTENT */
    uint32_t
        budget; /* history items that a personal answer's walk reads, about; 0: any */
};
struct recommend_list_options {
    int64_t max_age_us; /* of a neighbour list; 0: the request uses none */
    int64_t
        as_of_us; /* monotonic; searches see the writes that were acknowledged by then */
    uint64_t generation; /* of the pooled evidence, with `by_product` */
    bool current; /* the walks must see those writes too, so they use no cached list */
};
/* As in struct personal_buy_again_options. */
struct recommend_buy_again_options {
    uint32_t kinds;
    int64_t basket_ms;
    uint32_t group_baskets;
    uint32_t within_decay;
    uint32_t across_decay;
    uint32_t due_percent;
    uint32_t popular_percent;
};
struct recommend_arrivals_options {
    uint32_t days;             /* older ones are no arrivals; 0: any age */
    uint32_t pool;             /* newest that are looked at, 1 .. ARRIVALS_POOL_MAX */
    uint32_t explored_percent; /* 0 .. 100 of `count`, drawn from the rest of the pool */
    uint64_t seed;             /* chance */
};

/* A location that the question names. */
struct recommend_place {
    uint64_t place; /* hash_place */
    struct slice location_id;
};

/* Whether a SKU may be shown: pure, and the same for the same SKU. */
typedef bool recommend_filter(const void *context, const struct inventory_sku *sku);

/* What makes SKUs one group; a SKU that has none of it is a group of its own. */
enum recommend_diversity {
    RECOMMEND_DIVERSITY_ATTRIBUTE,
    RECOMMEND_DIVERSITY_OPTION,
    RECOMMEND_DIVERSITY_BRAND,
    RECOMMEND_DIVERSITY_CATEGORY, /* the whole path */
    RECOMMEND_DIVERSITY_PRODUCT,
};

struct content_slot;
struct promotion_set;

/* What earlier parts of a page have read, so that later ones need not. */
struct recommend_page_reads {
    const struct customer_context
        *context;            /* NULL: not read, or the actor has a persona */
    uint64_t neighbours_key; /* a hash of the query that found `neighbours`; 0: none */
    struct recommend_partial neighbours;
};

/* What a flow knows of the page that it is a part of. */
struct recommend_page_part {
    const uint64_t *skus;     /* that earlier parts show */
    const uint64_t *products; /* beside them: the term of each one's product, or 0 */
    uint32_t shown_count;
    struct recommend_page_reads reads;
    /* If there are any, the flow ranks nothing. Their featured SKUs are the given items. */
    const struct content_slot *const *slots;
    uint32_t slot_count;
};

/* Of a request to a placement that searches. */
struct recommend_listing {
    bool all_words;
    /* The flow selects the earlier pages too, so the plan's count includes the offset. */
    uint32_t offset;
    uint32_t page_size; /* 0: the request is no listing */
    bool required;      /* no other kind of placement could serve the request */
    enum listing_order order;
    const struct listing_field *facets;
    char *const *facet_names; /* as requested */
    uint32_t facet_count;
    const struct filter *filter; /* the request's; may be NULL */
    bool multi_select;
    bool sold_out_last;
    bool counts_prices;
};

struct recommend_plan {
    const struct shard_map *map;
    const struct placement *placement;
    const char *placement_name;                /* as requested */
    const struct merchandising *merchandising; /* NULL: there is no document */
    const struct ranker *ranker;               /* NULL: the hand-set weights rank */
    struct visit_context context;
    struct price_scope prices;              /* set by the stage `targeting` */
    const struct recommend_page_part *page; /* NULL: the request is not for a page */
    bool is_public; /* the caller has a publishable key (public_evidence.h) */
    /* Set by the stage `pooling`. Limits that count SKUs, such as a token's reach, are scaled by the second. */
    bool by_product;
    uint32_t skus_per_item;
    bool seeds_from_cart;
    bool only_exclusions;  /* other merchandising rules do not apply */
    uint32_t bucket_count; /* V of evidence and histories */
    /* Of the cluster. Below 2, nothing is pushed down to the SKU shards, aliases are not
     * resolved and variants are not grouped. */
    uint32_t feature_level;

    bool has_actor;
    bool is_customer;     /* the actor is no visitor */
    struct hash128 actor; /* pseudonym */
    struct slice
        profile_id; /* the actor's sub-profile, whose history is used; or empty */
    bool no_personalization;       /* then nothing of the actor or the session is used */
    const uint64_t *session_items; /* oldest first; personal */
    uint32_t session_item_count;
    /* As they were asked with, for reasons that name what no catalog knows; or NULL. */
    const struct slice *session_item_ids;
    const struct slice *seed_ids;
    const struct slice *excluded_ids;
    const uint64_t *seeds; /* the one that matters most first; context, not personal */
    uint32_t seed_count;   /* what is past seeds_max is not looked at */

    uint32_t count;           /* 1 .. RECOMMEND_FLOW_COUNT_MAX */
    const uint64_t *excluded; /* never shown: the cart */
    uint32_t excluded_count;
    bool exclude_seen;      /* or the placement says so: no click, seed, used history */
    bool exclude_current;   /* or the placement says so: not the first seed of the
                             * request, nor the newest click */
    bool exclude_purchased; /* nothing that the actor has bought */
    bool separate_variants; /* every SKU counts as a product of its own */
    const uint64_t *given;  /* order these and no others as an answer of `count` would; */
    uint32_t given_count;   /* drop none: what that leaves out stands behind. 0: all */
    enum recommend_stock stock;
    const struct slice *location_ids; /* whose stock counts; none: all */
    uint32_t location_count;
    struct inventory_demand demand;
    /* Each once: where TRENDING and POPULAR count first. None: everywhere. */
    const struct recommend_place *places;
    uint32_t place_count;
    recommend_filter *filter; /* NULL: every SKU */
    const void *filter_context;
    struct slice filter_text; /* the same, for the SKU shards */
    struct slice
        query; /* packed words (shard/inventory/words.h) that `filter` also tests; or empty */
    bool
        is_search; /* the shopper typed the query: the cart, dismissals and caps hide nothing */
    struct recommend_listing listing;
    /* A filter that reads offered_price is here instead. Only a listing sends it to the shards. */
    const struct filter *offer_filter;
    struct slice offer_filter_text;
    const struct promotion_set *exhausted; /* promotions at their limit; may be NULL */
    const struct slice *attributes;        /* that the items carry */
    uint32_t attribute_count;
    bool filter_narrows; /* their index may find few matches: probe before searching */
    enum recommend_diversity diversity; /* SKUs of one value of it are a group */
    struct slice diversity_attribute;   /* which attribute or option */
    uint32_t diversity_group_items_max; /* 0: no limit */

    struct recommend_neighbours_options neighbours;
    struct recommend_walk_options walk;
    struct recommend_list_options lists;
    struct recommend_buy_again_options buy_again;
    uint32_t recently_viewed_kinds;
    uint32_t content_reach; /* 1 .. CONTENT_TOKEN_REACH_MAX */
    struct recommend_arrivals_options arrivals;

    uint64_t soft_us;  /* monotonic: answer by then */
    uint64_t grace_us; /* monotonic, >= soft_us: wait so long for min_coverage */
    bool degraded;     /* only the sources that cost next to nothing are used */
    uint32_t
        work_max; /* of recommend_flow_work_done, after which it ends with what it has; 0: any */
    double min_coverage;
    bool missing_ranges_only; /* of the coverage in the response */
};

/* How many items the response has room for. */
static inline uint32_t plan_page_size(const struct recommend_plan *plan)
{
    return plan->listing.page_size > 0 ? plan->listing.page_size : plan->count;
}

/* Whether the price or the age decides the order, so that no evidence, rule or preference does. */
static inline bool plan_is_sorted(const struct recommend_plan *plan)
{
    return plan->listing.order != LISTING_BY_RELEVANCE;
}

static inline bool plan_reads_offers(const struct recommend_plan *plan)
{
    return plan->offer_filter != NULL || listing_is_by_price(plan->listing.order) ||
           plan->listing.counts_prices;
}

/* The field as the SKU index knows it. */
struct listing_field plan_group_field(enum recommend_diversity kind, struct slice name);

/* Everything that has a default: placement "session", count 20, VERIFIED, the options of
 * the sources. Nobody asks; no time is left: soft_us, grace_us are the caller's to set. */
void recommend_plan_init(struct recommend_plan *plan, const struct shard_map *map);
/* Placements that start from items use the cart if the request names no others. For
 * bought-together it also takes the place of the actor's session and history.
 * Call it again when the placement changes. */
void recommend_plan_cart_as_seeds(struct recommend_plan *plan);

#endif
