/* SPDX-License-Identifier: Apache-2.0 */
/* The loop's position in the placement and in the candidates. The loop writes it; stages read it. */
#ifndef SOUK_SERVER_PIPELINE_TIER_H
#define SOUK_SERVER_PIPELINE_TIER_H

#include "server/pipeline/recommend_plan.h"
#include "shard/recommend/arrivals.h"

#define SOURCE_BIT(name) (1u << RECOMMEND_SOURCE_##name)
/* The sources that shards compute. The others use the home loop's tables. */
#define SOURCES_OF_CUSTOMER_SHARDS                                                       \
    (SOURCE_BIT(NEIGHBOURS) | SOURCE_BIT(WALK) | SOURCE_BIT(WALK_THEN))
#define SOURCES_BY_WALKS      (SOURCE_BIT(WALK) | SOURCE_BIT(WALK_THEN))
#define SOURCES_BY_TOKENS     (SOURCE_BIT(CONTENT) | SOURCE_BIT(WORDS))
#define SOURCES_OF_SKU_SHARDS (SOURCES_BY_TOKENS | SOURCE_BIT(ARRIVALS))
#define SOURCES_OF_SHARDS     (SOURCES_OF_CUSTOMER_SHARDS | SOURCES_OF_SKU_SHARDS)

/* How far the tier's lists have been widened. */
enum tier_depth {
    TIER_SHORT,
    TIER_LONG,
    TIER_WITHIN, /* sources rank only the eligible SKUs */
};

struct tier {
    /* Tiers [first, end) of the placement: one, or all for given items. Both 0 before the first. */
    uint32_t first;
    uint32_t end;
    uint32_t sources; /* their sources that have the input they need */
    double score_max; /* of the candidates that it adds */
    enum tier_depth depth;
    bool widened;      /* sources return their long lists */
    bool content_only; /* the search repeats CONTENT and WORDS at the new depth */
    bool live;         /* the search is repeated without neighbour lists */
    bool scan;         /* the eligible stage scans instead of probing */

    /* At TIER_WITHIN. */
    const struct sku_set *within;       /* the eligible SKUs that are no candidates yet */
    const struct sku_set *within_items; /* what the sources rank of them */
    struct arrivals_list arrivals;      /* the newest of them */
    uint32_t within_rounds;             /* each one takes longer lists */
};

/* The candidates that are checked together. */
struct candidate_batch {
    uint32_t first;
    uint32_t count;
    uint32_t selected; /* items that earlier batches put into the answer */
    bool with_references;
    /* If there are any, the first batch is checked again, with these after its earlier items. */
    const struct candidate *fetched;
    uint32_t fetched_count;
};

static inline bool tier_has(const struct tier *tier,
                            const struct placement_source *source)
{
    return source->tier >= tier->first && source->tier < tier->end &&
           (tier->sources >> source->source & 1) != 0;
}

uint32_t tier_count(const struct placement *placement);
/* The set of sources in tiers [first, end). */
uint32_t tier_sources(const struct placement *placement, uint32_t first, uint32_t end);
/* Whether this tier or a later one has the source. */
bool tier_has_ahead(const struct tier *tier, const struct placement *placement,
                    enum recommend_source source);
/* Where lists are cut. A single source gets `base` + 2 * count items, a blend gets more. */
uint32_t tier_list_length(const struct tier *tier, const struct recommend_plan *plan,
                          uint32_t base);

#endif
