/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/lists.h"

#include <stdlib.h>

#include "server/pipeline/public_evidence.h"
#include "shard/recommend/walk_list.h"

enum {
    LIST_GROWTH_PARTS =
        16, /* a list is rebuilt once its degree has changed by one such part */
    LIST_REFRESH_PERCENT = 75, /* of the greatest age */
    /* Lists that serve only one request have fewer seeds. They may read several times `walk_budget`,
     * because their votes are cut before they are ranked. */
    LIST_PRIVATE_SEEDS = 8,
    LIST_PRIVATE_BUDGETS = 4,
};

/* --- The cache ------------------------------------------------------------------------- */

/* Reports mostly come in the order of the map, so the search for a shard resumes at `*shard`. */
static bool lists_find_shard(const struct shard_map *map, enum shard_map_table table,
                             uint64_t shard_id, unsigned *shard)
{
    const unsigned count = shard_map_count(map, table);
    for (unsigned tried = 0; tried < count; tried++, *shard = (*shard + 1) % count) {
        if (shard_map_range(map, table, *shard)->shard_id == shard_id) {
            return true;
        }
    }
    return false;
}

static enum status lists_gather_reports(struct stage_lists *self,
                                        const struct stage_env *env,
                                        enum shard_map_table table)
{
    const struct stage_search *search = self->search;
    const bool customers = table == SHARD_MAP_CUSTOMER;
    const uint32_t keys =
        customers ? search->customer.check.count : search->sku.check.count;
    unsigned missing = shard_map_count(env->plan->map, table), shard = 0;
    TRY(STAGE_NEW_ZEROED(env, self->reports[table], missing));
    for (uint32_t r = 0; r < search->result_count; r++) {
        const struct search_result *result = &search->results[r];
        if ((result->sources & LIST_CHECK_BIT) == 0 ||
            (result->customer != NULL) != customers) {
            continue;
        }
        const struct list_reports *sent =
            customers ? &result->customer->reports : &result->sku->reports;
        for (uint32_t i = 0; i < sent->count; i++) {
            if (sent->shards[i].count == keys &&
                lists_find_shard(env->plan->map, table, sent->shards[i].shard_id,
                                 &shard)) {
                missing -= self->reports[table][shard].shard_id == 0;
                self->reports[table][shard] = sent->shards[i];
            }
        }
    }
    self->confirmed[table] = missing == 0 && !(customers && env->plan->lists.current);
    return STATUS_OK;
}

static bool lists_invalidated(const struct stage_lists *self,
                              const struct list_slot *slot)
{
    const struct wanted_list *wanted = slot->wanted;
    for (uint32_t shard = 0; shard < slot->list.shard_count; shard++) {
        const struct list_report *report = &self->reports[list_table(wanted)][shard];
        for (uint32_t i = 0; report->count > 0 && i < wanted->key_count; i++) {
            if (report->valid_from[wanted->first_key + i] > slot->list.indexes[shard]) {
                return true;
            }
        }
    }
    return false;
}

/* A customer shard that sent no report may have erased somebody. A SKU shard that sent none only costs
 * coverage. */
static bool lists_take_cached(struct stage_lists *self, const struct stage_env *env,
                              struct list_slot *slot)
{
    const struct recommend_list_options *options = &env->plan->lists;
    const struct wanted_list *wanted = slot->wanted;
    if ((list_table(wanted) == SHARD_MAP_CUSTOMER &&
         !self->confirmed[SHARD_MAP_CUSTOMER]) ||
        !list_cache_get(env->tables->lists, &wanted->key, wanted->length, self->arena,
                        &slot->list)) {
        return false;
    }
    const int64_t age_us = options->as_of_us - slot->list.as_of_us;
    slot->invalidated = lists_invalidated(self, slot);
    if (slot->invalidated || age_us > options->max_age_us ||
        llabs(wanted->degree - slot->list.degree) * LIST_GROWTH_PARTS >=
            slot->list.degree) {
        return false;
    }
    if (age_us > options->max_age_us / 100 * LIST_REFRESH_PERCENT) {
        list_cache_request_refresh(env->tables->lists, &wanted->key);
    }
    self->hits++;
    return true;
}

/* A search that pauses is stamped at its end, so the list is dated no later than the check before it. */
static enum status lists_take_built(struct stage_lists *self, const struct stage_env *env,
                                    struct list_slot *slot)
{
    const enum shard_map_table table = list_table(slot->wanted);
    struct neighbour_list *list = &slot->list;
    if (slot->complete && self->confirmed[table]) {
        for (uint32_t shard = 0; shard < list->shard_count; shard++) {
            const uint64_t checked = self->reports[table][shard].applied_index;
            list->indexes[shard] =
                checked < list->indexes[shard] ? checked : list->indexes[shard];
        }
        list_cache_put(env->tables->lists, &slot->wanted->key, list);
    }
    self->misses++;
    self->invalidations += slot->invalidated;
    slot->ready = true;
    list->truncated |= list->votes.count > slot->wanted->length;
    list->votes.count = stage_min(list->votes.count, slot->wanted->length);
    list->votes.votes = arena_copy(self->arena, list->votes.votes,
                                   list->votes.count * sizeof *list->votes.votes);
    return stage_allocated(list->votes.votes);
}

/* --- The scores ------------------------------------------------------------------------ */

/* `walk` comes with the votes of the rare seeds, in the order of `rare`. */
static void lists_join_walk(struct stage_lists *self, const struct stage_env *env,
                            enum recommend_source source, struct merged_scores *scores)
{
    const struct stage_search *search = self->search;
    const bool directed = source == RECOMMEND_SOURCE_WALK_THEN;
    const struct walk_query *rare =
        directed ? &search->customer.walk_then : &search->customer.walk;
    struct walk_partial *walk = directed ? &scores->walk_then : &scores->walk;
    const uint32_t sample = self->fill->private_sample;
    struct walk_partial joined = {.bucket_count = env->plan->bucket_count,
                                  .seed_count = search->seeds->count};
    for (uint32_t seed = 0, next = 0; next < walk->seed_count; seed++) {
        if (search->seeds->hashes[seed] == rare->seeds[next]) {
            joined.seeds[seed] = walk->seeds[next++];
        }
    }
    for (uint32_t i = 0; i < search->wanted.count; i++) {
        const struct list_slot *slot = &self->slots[i];
        if (slot->ready && slot->wanted->key.source == source) {
            const bool sampled = (sample > 0 && slot->list.degree > sample) ||
                                 list_is_sampled(env->plan, slot->list.degree);
            joined.seeds[slot->wanted->seed] = slot->list.votes;
            scores->lists_truncated |= slot->list.truncated;
            self->seeds_sampled |= (uint64_t)sampled << slot->wanted->seed;
        }
    }
    for (uint32_t seed = 0; !env->plan->placement->adaptive && seed < joined.seed_count;
         seed++) {
        if (joined.seeds[seed].count > WALK_LIST_NEAREST) {
            scores->nearest_max = WALK_LIST_NEAREST;
            scores->lists_truncated = true;
        }
    }
    scores->older_seeds = directed ? scores->older_seeds : search->seeds->older_count;
    public_evidence_filter_walk(env, joined.seeds,
                                joined.seed_count + (directed ? 0 : scores->older_seeds));
    *walk = joined;
}

/* `rows` maps a SKU to its row, and a seed to none. */
static enum status lists_add_column(const struct list_slot *slot, uint32_t weight,
                                    struct hash_index *rows, struct arena *arena,
                                    struct recommend_partial *out)
{
    for (uint32_t i = 0; i < slot->list.votes.count; i++) {
        const struct walk_vote *vote = &slot->list.votes.votes[i];
        uint32_t row = out->item_count;
        if (!hash_index_find(rows, vote->sku_hash, &row)) {
            TRY(hash_index_add(rows, vote->sku_hash, row, arena));
            out->items[out->item_count++] = vote->sku_hash;
        }
        if (row != UINT32_MAX) {
            const size_t cell = (size_t)row * out->related + slot->wanted->seed;
            out->parts[cell] = vote->sum * weight;
            out->evidence[cell] = vote->evidence;
        }
    }
    return STATUS_OK;
}

static enum status lists_join_tokens(const struct stage_lists *self,
                                     enum recommend_source source,
                                     struct merged_scores *scores)
{
    const struct stage_search *search = self->search;
    const bool words = source == RECOMMEND_SOURCE_WORDS;
    const struct content_query *query = words ? &search->sku.words : &search->sku.content;
    struct recommend_partial *out = words ? &scores->words : &scores->content;
    const struct list_slot *columns[CONTENT_SEEDS_MAX];
    struct hash_index rows = {0};
    size_t count = 0, votes = 0;
    for (uint32_t i = 0; i < search->wanted.count; i++) {
        const struct list_slot *slot = &self->slots[i];
        if (slot->ready && slot->wanted->key.source == source) {
            columns[count++] = slot;
            votes += slot->list.votes.count;
            /* The few words of an adaptive placement are not worth another search. */
            scores->lists_truncated |=
                slot->list.truncated && !(words && slot->wanted->key.adaptive);
        }
    }
    TRY(STAGE_NEW(self, out->items, votes));
    TRY(STAGE_NEW_ZEROED(self, out->parts, votes * out->related));
    TRY(STAGE_NEW_ZEROED(self, out->evidence, votes * out->related));
    for (uint32_t s = 0; s < query->seed_count; s++) {
        TRY(hash_index_add(&rows, query->seeds[s].sku_hash, UINT32_MAX, self->arena));
    }
    for (size_t i = 0; i < count; i++) {
        TRY(lists_add_column(columns[i], query->seeds[columns[i]->wanted->seed].weight,
                             &rows, self->arena, out));
    }
    return STATUS_OK;
}

static enum status lists_join(struct stage_lists *self, const struct stage_env *env)
{
    struct merged_scores *scores =
        arena_copy(env->arena, self->merge->scores, sizeof *scores);
    TRY(stage_allocated(scores));
    self->scores = scores;
    scores->lists_truncated = self->search->wanted.partial;
    for (uint32_t left = self->search->wanted.sources; left != 0; left &= left - 1) {
        const enum recommend_source source = (enum recommend_source)__builtin_ctz(left);
        if ((SOURCES_BY_WALKS >> source & 1) != 0) {
            lists_join_walk(self, env, source, scores);
        } else {
            TRY(lists_join_tokens(self, source, scores));
        }
    }
    return STATUS_OK;
}

/* --- The stage ------------------------------------------------------------------------- */

/* Returns 0 if the walks' lists are shared through the cache. */
static uint32_t lists_private_sample(const struct stage_lists *self,
                                     const struct recommend_plan *plan)
{
    const struct stage_seeds *seeds = self->search->seeds;
    if (self->confirmed[SHARD_MAP_CUSTOMER] || seeds->listed == 0) {
        return 0;
    }
    const double sample = (double)plan->walk.budget * LIST_PRIVATE_BUDGETS /
                          seeds->history_length /
                          stage_min(seeds->count, LIST_PRIVATE_SEEDS);
    return plan->walk.budget == 0 || sample >= plan->walk.customers
               ? plan->walk.customers
               : (uint32_t)sample + 1;
}

/* It looks into the cache before every round, since other requests may have built a list meanwhile. */
static enum status lists_advance(struct stage_lists *self, struct stage_env *env,
                                 bool builds)
{
    struct list_fill *fill = self->fill;
    arena_reset(fill->scratch);
    *fill = (struct list_fill){.scratch = fill->scratch,
                               .private_sample = lists_private_sample(self, env->plan)};
    for (uint32_t i = 0; i < self->search->wanted.count; i++) {
        struct list_slot *slot = &self->slots[i];
        const enum shard_map_table table = list_table(slot->wanted);
        const bool private = table == SHARD_MAP_CUSTOMER && fill->private_sample > 0;
        slot->ready = slot->ready || lists_take_cached(self, env, slot);
        if (slot->ready ||
            (private && slot->wanted->seed >=
                            stage_min(self->search->seeds->count, LIST_PRIVATE_SEEDS))) {
            continue;
        }
        if (builds) {
            list_fill_offer(fill, slot, self->search, env);
        } else {
            self->unbuilt[table] = true;
            list_cache_request_refresh(env->tables->lists, &slot->wanted->key);
        }
    }
    if (fill->slot_count == 0) {
        return lists_join(self, env);
    }
    self->rounds++;
    return list_fill_ask(fill, self->search, env);
}

static enum status lists_start(void *stage, struct stage_env *env)
{
    struct stage_lists *self = stage;
    const struct wanted_lists *wanted = &self->search->wanted;
    self->scores = self->merge->scores;
    if (wanted->sources == 0) {
        return STATUS_OK;
    }
    if (self->fill == NULL) {
        TRY(STAGE_NEW(env, self->fill, 1));
        self->fill->scratch = arena_child(env->arena, 0);
        self->arena = arena_child(env->arena, 0);
    }
    TRY(STAGE_NEW_ZEROED(self, self->slots, wanted->count));
    for (uint32_t i = 0; i < wanted->count; i++) {
        self->slots[i].wanted = &wanted->lists[i];
    }
    TRY(lists_gather_reports(self, env, SHARD_MAP_CUSTOMER));
    TRY(lists_gather_reports(self, env, SHARD_MAP_SKU));
    self->build_until_us = env->now_us / 2 + env->plan->soft_us / 2;
    return lists_advance(self, env, !env->late);
}

static enum status lists_reply(void *stage, struct stage_env *env,
                               const struct recommend_ask *ask,
                               const struct recommend_reply *reply,
                               struct coverage_range *effect)
{
    struct stage_lists *self = stage;
    (void)env;
    const enum status status =
        reply->status == STATUS_OK ? list_fill_reply(self->fill, ask, reply) : STATUS_OK;
    if (status == STATUS_INVALID) {
        effect->outcome = COVERAGE_PARTIAL;
        return STATUS_OK;
    }
    return status;
}

static enum status lists_resume(void *stage, struct stage_env *env)
{
    struct stage_lists *self = stage;
    TRY(list_fill_finish(self->fill, env));
    for (uint32_t i = 0; i < self->fill->slot_count; i++) {
        TRY(lists_take_built(self, env, self->fill->slots[i]));
    }
    return lists_advance(
        self, env,
        env->plan->min_coverage > 0 ? !env->late : env->now_us < self->build_until_us);
}

const struct stage_ops stage_lists_ops = {
    .start = lists_start, .reply = lists_reply, .resume = lists_resume};
