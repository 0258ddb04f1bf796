/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/candidates.h"

#include "server/pipeline/listing_rank.h"
#include "server/pipeline/rerank.h"

static bool candidates_has(const struct stage_candidates *self, uint64_t sku_hash)
{
    return hash_index_find(&self->index, sku_hash, NULL);
}

bool candidates_is_new(const struct stage_candidates *candidates, uint64_t sku_hash)
{
    return !candidates_has(candidates, sku_hash) &&
           !hash_list_has_sorted(candidates->exclusions->skus, sku_hash);
}

/* Does nothing if the SKU is queued already. A `temporary` item is copied. */
static inline enum status candidates_push(struct stage_candidates *self,
                                          struct candidate candidate, bool temporary,
                                          struct arena *arena)
{
    TRY(hash_index_add(&self->index, candidate.item->sku_hash, self->count, arena));
    if (self->index.count == self->count) {
        return STATUS_OK;
    }
    if (self->count == self->capacity) {
        self->queue = stage_grow(arena, self->queue, self->count, &self->capacity,
                                 sizeof candidate);
        TRY(stage_allocated(self->queue));
    }
    if (temporary) {
        candidate.item = arena_copy(arena, candidate.item, sizeof *candidate.item);
    }
    self->queue[self->count++] = candidate;
    return stage_allocated(candidate.item);
}

enum status candidates_add_unranked(struct stage_candidates *candidates,
                                    uint64_t sku_hash, struct arena *arena)
{
    const struct recommend_ranked_item item = {
        .sku_hash = sku_hash,
        .reasons = {{.kind = RECOMMEND_REASON_POPULAR, .weight = 1.0}},
        .reason_count = 1};
    return candidates_push(candidates, (struct candidate){&item, true}, true, arena);
}

/* Long lists are ranked in scratch memory, because most of their items are not queued. */
static enum status candidates_blend(struct stage_candidates *self,
                                    struct sources_input *in)
{
    struct arena *arena = in->env->arena, scratch;
    struct recommend_ranked ranked = {0};
    double limit = self->given.count > 0 && self->count > 0
                       ? self->queue[self->count - 1].item->score
                       : self->tier->score_max;
    arena_init_scratch(&scratch, arena, NULL, 0);
    in->arena = in->tier.widened ? &scratch : arena;
    enum status status = self->listing->passes > 0
                             ? listing_rank(self->listing, in, &self->sources, &ranked)
                             : rerank_blend(in, &self->sources, &ranked);
    for (uint32_t i = 0; status == STATUS_OK && i < ranked.item_count; i++) {
        struct recommend_ranked_item *item = &ranked.items[i];
        if (self->given.count == 0 ||
            hash_index_find(&self->given, item->sku_hash, NULL)) {
            item->score = item->score < limit ? item->score : limit;
            status = candidates_push(self, (struct candidate){item, item->tier > 0},
                                     in->tier.widened, arena);
        }
    }
    in->arena = NULL;
    arena_close(&scratch);
    return status;
}

/* --- Given items ----------------------------------------------------------------------- */

static bool given_remain(const struct stage_candidates *self)
{
    return self->count < self->given.count;
}

bool candidates_need_live_search(const struct stage_candidates *candidates)
{
    return given_remain(candidates) && candidates->search->wanted.sources != 0;
}

/* As the placement would show them: tier by tier, the short lists and then the long ones. */
static enum status given_by_tier(struct stage_candidates *self, struct sources_input in)
{
    for (uint32_t tier = 0; tier < self->tier->end && given_remain(self); tier++) {
        in.tier = (struct tier){
            .first = tier,
            .end = tier + 1,
            .sources = tier_sources(in.env->plan->placement, tier, tier + 1) &
                       self->search->sources};
        TRY(candidates_blend(self, &in));
        if (candidates_need_live_search(self)) {
            break;
        }
        in.tier.widened = true;
        if (self->sources.truncated && given_remain(self)) {
            TRY(candidates_blend(self, &in));
        }
    }
    return STATUS_OK;
}

/* Those that the placement excludes, then those past the longest lists, such as the 1,001st best
 * seller. */
static enum status given_by_any_source(struct stage_candidates *self,
                                       struct sources_input in)
{
    const struct recommend_plan *plan = in.env->plan;
    uint64_t *hashes = arena_alloc(in.env->arena, plan->given_count * sizeof *hashes);
    struct sku_set rest = {.hashes = hashes};
    TRY(stage_allocated(hashes));
    in.excluded.count = 0;
    in.tier.widened = true;
    TRY(candidates_blend(self, &in));
    for (uint32_t i = 0; i < plan->given_count; i++) {
        if (!candidates_has(self, plan->given[i])) {
            hashes[rest.count++] = plan->given[i];
        }
    }
    rest.count = hash_list_sort(hashes, rest.count).count;
    in.tier.depth = TIER_LONG;
    in.tier.within = &rest;
    return rest.count > 0 ? candidates_blend(self, &in) : STATUS_OK;
}

static enum status given_queue(struct stage_candidates *self,
                               const struct sources_input *in)
{
    const struct recommend_plan *plan = in->env->plan;
    struct arena *arena = in->env->arena;
    for (uint32_t i = 0; i < plan->given_count; i++) {
        TRY(hash_index_add(&self->given, plan->given[i], i, arena));
    }
    TRY(given_by_tier(self, *in));
    if (candidates_need_live_search(self)) {
        return STATUS_OK;
    }
    if (given_remain(self)) {
        TRY(given_by_any_source(self, *in));
    }
    for (uint32_t i = 0; i < plan->given_count && given_remain(self); i++) {
        const struct recommend_ranked_item item = {.sku_hash = plan->given[i]};
        TRY(candidates_push(self, (struct candidate){&item, true}, true, arena));
    }
    return STATUS_OK;
}

/* --- The stage ------------------------------------------------------------------------- */

struct sources_input candidates_input(const struct stage_candidates *self,
                                      const struct stage_env *env)
{
    struct sources_input in = {.env = env,
                               .history = self->history,
                               .seeds = self->seeds,
                               .search = self->search,
                               .scores = self->lists->scores,
                               .matches = self->listing->passes > 0
                                              ? &self->listing->pool
                                              : &self->matches->pool,
                               .given = &self->given,
                               .tier = *self->tier,
                               .excluded = self->exclusions->skus};
    in.tier.sources = self->search->sources;
    return in;
}

static enum status candidates_start(void *stage, struct stage_env *env)
{
    struct stage_candidates *self = stage;
    const struct placement *placement = env->plan->placement;
    struct sources_input in = candidates_input(self, env);
    for (uint32_t i = 0; i < placement->source_count; i++) {
        self->sources.reports[i].asked |= tier_has(&in.tier, &placement->sources[i]);
    }
    return env->plan->given_count > 0 ? given_queue(self, &in)
                                      : candidates_blend(self, &in);
}

const struct stage_ops stage_candidates_ops = {.start = candidates_start};
