/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/candidates.h"

#include "server/pipeline/listing_rank.h"
#include "server/pipeline/rerank.h"

static bool candidates_has(const struct stage_candidates *self, uint64_t sku_hash)
{
    return hash_index_find(&self->index, sku_hash, NULL);
}

bool candidates_is_new(const struct stage_candidates *candidates, uint64_t sku_hash,
                       uint64_t item)
{
    return !hash_list_has_sorted(candidates->exclusions->items, item) &&
           !candidates_has(candidates, hash_index_find(&candidates->reopened, item, NULL)
                                           ? sku_hash
                                           : item);
}

struct candidate candidate_as(struct candidate candidate, uint64_t sku_hash,
                              struct arena *arena)
{
    if (candidate.item->sku_hash != sku_hash) {
        struct recommend_ranked_item *item = arena_alloc(arena, sizeof *item);
        recommend_item_copy(item, candidate.item);
        item->sku_hash = sku_hash;
        candidate.item = item;
    }
    return candidate;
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
    const uint64_t key = pooling_item(candidates->seeds->pooling, sku_hash);
    const bool open = key != sku_hash && !candidates_has(candidates, key);
    const struct recommend_ranked_item item = {
        .sku_hash = open ? key : sku_hash,
        .reasons = {{.kind = RECOMMEND_REASON_POPULAR, .weight = 1.0}},
        .reason_count = 1};
    const struct candidate candidate = {
        &item, true,
        .variants = {.product = open ? key : 0, .preferred = candidates->tier->within}};
    return candidates_push(candidates, candidate, true, arena);
}

enum status candidates_add_siblings(struct stage_candidates *candidates,
                                    struct candidate shown, uint32_t end)
{
    const struct variant_choice *choice = &candidates->seeds->pooling->choice;
    const uint64_t own = shown.item->sku_hash;
    const struct variant_query query = {pooling_item(candidates->seeds->pooling, own),
                                        .all = true};
    const struct hash_list skus = variants_in_order(choice, &query).skus;
    for (uint32_t i = 0; i < skus.count && candidates->count < end; i++) {
        const uint64_t sku = skus.hashes[i];
        /* "Bought before" is not true of another size, and a pinned SKU may have no reasons to pass on. */
        const bool unranked =
            shown.item->score <= 0 ||
            (choice->repeats_exactly && variant_was_bought(choice, own) &&
             !variant_was_bought(choice, sku));
        if (sku != own) {
            TRY(unranked
                    ? candidates_add_unranked(candidates, sku, choice->arena)
                    : candidates_push(candidates, candidate_as(shown, sku, choice->arena),
                                      false, choice->arena));
        }
    }
    return STATUS_OK;
}

enum status candidates_add_untried(struct stage_candidates *candidates, uint32_t end)
{
    const struct variant_choice *choice = &candidates->seeds->pooling->choice;
    for (uint32_t at = 0; candidates->reopened.count > 0 && at < candidates->count &&
                          candidates->count < end;
         at++) {
        const struct variant_query query = {candidates->queue[at].variants.product,
                                            .all = true};
        if (hash_index_find(&candidates->reopened, query.product, NULL)) {
            const struct hash_list skus = variants_in_order(choice, &query).skus;
            for (uint32_t i = 0; i < skus.count && candidates->count < end; i++) {
                TRY(candidates_add_unranked(candidates, skus.hashes[i], choice->arena));
            }
        }
    }
    return STATUS_OK;
}

/* The shards have chosen the most relevant variant. After a query, or in a sorted page, only its size may change. */
static struct variant_query listed_variants(const struct stage_candidates *self,
                                            const struct recommend_plan *plan,
                                            uint64_t sku_hash)
{
    const struct listing_match *match = listing_match_of(self->listing, sku_hash);
    const uint32_t relevance = (uint32_t)match->detail;
    const bool resizes = self->seeds->pooling->choice.size_count > 0 &&
                         relevance_grade(relevance) != GRADE_ID &&
                         !relevance_is_partial(relevance);
    if (match->group == sku_hash ||
        ((listing_is_by_price(plan->listing.order) || plan->query.size > 0) &&
         !resizes)) {
        return (struct variant_query){0};
    }
    return (struct variant_query){match->group, .listed = sku_hash,
                                  .keeps_style =
                                      plan->query.size > 0 || plan_is_sorted(plan)};
}

/* The new variants, if the tier ranks by arrival, and otherwise those that are known to be eligible. */
static enum status preferred_variants(const struct stage_candidates *self,
                                      const struct sources_input *in,
                                      const struct sku_set **out_set)
{
    struct sku_set *set;
    uint64_t *hashes;
    uint32_t count = 0;
    *out_set = self->tier->within;
    if (!in->env->plan->by_product || (in->tier.sources & SOURCE_BIT(ARRIVALS)) == 0) {
        return STATUS_OK;
    }
    const struct arrivals_list *all = sources_arrivals(in);
    TRY(STAGE_NEW(in->env, set, 1));
    TRY(STAGE_NEW(in->env, hashes, all->item_count));
    for (; count < all->item_count &&
           all->items[count].create_ms >= sources_arrivals_from_ms(in->env);
         count++) {
        hashes[count] = all->items[count].sku_hash;
    }
    *set = (struct sku_set){hashes, hash_list_sort(hashes, count).count};
    *out_set = set;
    return STATUS_OK;
}

/* Queues a ranked item, or those of its variants that are given. */
static enum status candidates_take(struct stage_candidates *self,
                                   const struct sources_input *in,
                                   struct candidate candidate)
{
    const struct recommend_plan *plan = in->env->plan;
    const struct variant_choice *choice = &self->seeds->pooling->choice;
    const uint64_t item = candidate.item->sku_hash;
    if (plan->by_product && plan->given_count > 0) {
        const struct hash_list skus =
            variants_in_order(choice, &(struct variant_query){item, .all = true}).skus;
        for (uint32_t i = 0; i < skus.count; i++) {
            if (hash_index_find(&self->given, skus.hashes[i], NULL)) {
                TRY(candidates_push(
                    self, candidate_as(candidate, skus.hashes[i], choice->arena),
                    in->tier.widened, in->env->arena));
            }
        }
        return STATUS_OK;
    }
    if (plan->by_product && self->listing->passes > 0) {
        candidate.variants = listed_variants(self, plan, item);
    } else if (plan->by_product) {
        candidate.variants.product = item;
    }
    return candidates_push(self, candidate, in->tier.widened, in->env->arena);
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
    const struct sku_set *preferred;
    TRY(preferred_variants(self, in, &preferred));
    arena_init_scratch(&scratch, arena, NULL, 0);
    in->arena = in->tier.widened ? &scratch : arena;
    enum status status = self->listing->passes > 0
                             ? listing_rank(self->listing, in, &self->sources, &ranked)
                             : rerank_blend(in, &self->sources, &ranked);
    for (uint32_t i = 0; status == STATUS_OK && i < ranked.item_count; i++) {
        struct recommend_ranked_item *item = &ranked.items[i];
        if (self->given.count == 0 || hash_index_find(in->given, item->sku_hash, NULL)) {
            item->score = item->score < limit ? item->score : limit;
            status = candidates_take(self, in,
                                     (struct candidate){item, item->tier > 0,
                                                        .variants.preferred = preferred});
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
            hashes[rest.count++] = pooling_item(self->seeds->pooling, plan->given[i]);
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
        if (plan->by_product) {
            TRY(hash_index_add(&self->given_items,
                               pooling_item(self->seeds->pooling, plan->given[i]), i,
                               arena));
        }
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
        TRY(candidates_push(self, (struct candidate){&item, .fallback = true}, true,
                            arena));
    }
    return STATUS_OK;
}

/* --- The stage ------------------------------------------------------------------------- */

struct sources_input candidates_input(const struct stage_candidates *self,
                                      const struct stage_env *env)
{
    struct sources_input in = {
        .env = env,
        .history = self->seeds->history,
        .seeds = self->seeds,
        .search = self->search,
        .scores = self->lists->scores,
        .matches =
            self->listing->passes > 0 ? &self->listing->pool : &self->matches->pool,
        .given = env->plan->by_product ? &self->given_items : &self->given,
        .tier = *self->tier,
        .excluded = self->exclusions->items};
    in.tier.within = self->tier->within_items;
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
