/* SPDX-License-Identifier: Apache-2.0 */
/* The interface between a stage and the loop that drives it (flow.c). */
#ifndef SOUK_SERVER_PIPELINE_STAGE_H
#define SOUK_SERVER_PIPELINE_STAGE_H

#include "server/coordinator/recommend_coverage.h"
#include "server/pipeline/ask.h"
#include "server/pipeline/hashes.h"
#include "server/pipeline/tier.h"
#include "shard/base/feature_level.h"
#include "shard/recommend/product_map.h"

/* The home loop's tables. Only its thread may read them. */
struct recommend_tables {
    /* TOKENS may be NULL, and so may PLACES if the plan names no place. */
    struct degree_table *degrees[RECOMMEND_DEGREES_KINDS];
    const struct product_map *products; /* may be NULL, and the pooled counts with it */
    struct trending *trending;
    struct rule_cache *rule_cache; /* may be NULL */
    struct list_cache *lists;      /* may be NULL if the plan uses no lists */
    uint64_t lacking;              /* bit i: they do not follow customer shard i */
    bool offloads;                 /* the caller handles pauses */
};

/* Requests that are sent together. A stage opens a round and fills it; the loop sets the deadline. */
struct stage_round {
    struct recommend_ask *asks;
    bool *answered;
    uint32_t count;
    uint32_t capacity;
    bool opened; /* by the current call */
};

/* What every stage may use besides its declared inputs. */
struct stage_env {
    const struct recommend_plan *plan;
    const struct recommend_tables *tables; /* NULL while offloaded */
    const struct coverage *coverage;
    struct arena *arena;
    int64_t wall_ms;
    uint64_t now_us; /* monotonic */
    bool late;       /* the request's deadline has passed */
    bool scan_spent; /* the current scan has used up its time or its slices */

    struct stage_round round;
    bool yielded; /* set by an offloaded stage that has another slice of work */
};

/* `stage` is the stage's own struct. Any status but OK fails the recommendation, and TOO_LARGE
 * means that the arena's limit was reached. Only `start` is required. */
struct stage_ops {
    enum status (*start)(void *stage, struct stage_env *env);
    /* Called once per request, also if it failed or timed out. `effect` holds what will be added to
     * the shard's coverage; with COVERAGE_NONE nothing is. */
    enum status (*reply)(void *stage, struct stage_env *env,
                         const struct recommend_ask *ask,
                         const struct recommend_reply *reply,
                         struct coverage_range *effect);
    /* Called after each round that the stage opened, and after each yield. */
    enum status (*resume)(void *stage, struct stage_env *env);
    /* Whether the stage should run on another thread. It then opens no round. */
    bool (*costly)(const void *stage, const struct stage_env *env);
};

/* Whether SKU shards evaluate eligibility, resolve aliases and know products. */
static inline bool stage_pushes_down(const struct recommend_plan *plan)
{
    return plan->feature_level >= FEATURE_LEVEL_2;
}

/* Where there are neighbour lists, the models of for-you have learned from them, and would rank the
 * votes of a live walk worse. */
static inline bool stage_ranks_by_lists(const struct recommend_plan *plan)
{
    return plan->ranker != NULL && plan->placement->learned &&
           plan->placement->base != PLACEMENT_SESSION;
}

/* Given items, the matches of a query and long responses mostly need more than neighbour lists hold. */
static inline bool stage_uses_lists(const struct recommend_plan *plan)
{
    const uint32_t count_max = 50;
    return plan->lists.max_age_us > 0 && plan->query.size == 0 && !plan->is_search &&
           (plan->placement->adaptive ||
            (plan->given_count == 0 && plan->count <= count_max));
}

/* Whether the candidates come from the stage `listing`. Below level 4, `matches` finds them. */
static inline bool stage_lists_matches(const struct recommend_plan *plan)
{
    return plan->is_search && plan->feature_level >= FEATURE_LEVEL_4 &&
           (tier_sources(plan->placement, 0, 1) & SOURCE_BIT(QUERY)) != 0;
}

/* Whether the request may rank products, as far as that is known before the stage `pooling`. */
static inline bool stage_may_pool(const struct stage_env *env)
{
    return product_map_has_variants(env->tables->products) &&
           env->plan->feature_level >= FEATURE_LEVEL_5 && !env->plan->separate_variants;
}

static inline bool stage_fills_slots(const struct recommend_plan *plan)
{
    return plan->page != NULL && plan->page->slot_count > 0;
}

/* The SKUs that earlier parts of the page show. */
static inline struct hash_list stage_page_skus(const struct recommend_plan *plan)
{
    return plan->page != NULL
               ? (struct hash_list){plan->page->skus, plan->page->shown_count}
               : (struct hash_list){0};
}

static inline uint32_t stage_min(uint32_t a, uint32_t b)
{
    return a < b ? a : b;
}

static inline enum status stage_allocated(const void *memory)
{
    return memory != NULL ? STATUS_OK : STATUS_TOO_LARGE;
}

/* Points `pointer` to `count` elements in the arena. Evaluates to a status. */
#define STAGE_NEW(env, pointer, count)                                                   \
    stage_allocated((pointer) = arena_alloc((env)->arena, (count) * sizeof *(pointer)))
#define STAGE_NEW_ZEROED(env, pointer, count)                                            \
    stage_allocated((pointer) = arena_zalloc((env)->arena, (count) * sizeof *(pointer)))

/* Returns `items` if it has room for one more than `count`, else a larger copy. NULL past the
 * arena's limit. */
void *stage_grow(struct arena *arena, void *items, uint32_t count, uint32_t *capacity,
                 size_t item_size);

/* Whether the shard has already failed this recommendation. It is not asked again. */
bool stage_shard_failed(const struct stage_env *env, enum shard_map_table table,
                        unsigned shard);
MUST_USE enum status stage_round_open(struct stage_env *env, uint32_t capacity);
/* Makes room for `more` requests. Those that were handed out stay valid. */
MUST_USE enum status stage_round_extend(struct stage_env *env, uint32_t more);
struct recommend_ask *stage_ask(struct stage_env *env, enum recommend_phase kind,
                                enum shard_map_table table, unsigned shard);
/* Opens a round with one request per shard that owns some of the SKUs, and room for `spare` more. */
MUST_USE enum status stage_ask_owners(struct stage_env *env, enum recommend_phase kind,
                                      const uint64_t *hashes, uint32_t count,
                                      uint32_t spare);

#endif
