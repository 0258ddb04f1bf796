/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/matches.h"

enum {
    FAVOURED_BY_VOTES = 1500,
    POOL_PART_BASE = 60,
};

_Static_assert(FAVOURED_BY_VOTES + 2 * DEGREE_POPULAR_MAX < MATCHES_FAVOURED_MAX,
               "the history gets the rest");

enum status matches_favoured(const struct stage_matches *self,
                             const struct stage_env *env, struct hash_list *out_list)
{
    const struct stage_history *history = self->history;
    const struct merged_scores *scores = self->merge->scores;
    size_t popular_count = 0;
    const struct degree_popular *popular = degree_table_popular(
        env->tables->degrees[RECOMMEND_DEGREES_SESSIONS], env->wall_ms, &popular_count);
    uint64_t *hashes;
    uint32_t count = 0;
    TRY(STAGE_NEW(env, hashes, MATCHES_FAVOURED_MAX));
    if (scores != NULL) {
        TRY(matches_favoured_by_votes(&scores->neighbours, &scores->walk,
                                      FAVOURED_BY_VOTES, env->arena, hashes, &count));
    }
    for (size_t i = 0; i < popular_count; i++) {
        hashes[count++] = popular[i].sku_hash;
    }
    /* The best-selling SKUs decide among variants that match a query equally well. */
    if (env->plan->by_product && env->plan->query.size > 0) {
        popular =
            degree_table_popular(self->merge->search->seeds->pooling->choice.sessions,
                                 env->wall_ms, &popular_count);
        for (size_t i = 0; i < popular_count; i++) {
            hashes[count++] = popular[i].sku_hash;
        }
    }
    for (uint32_t i = history->action_count; i-- > 0 && count < MATCHES_FAVOURED_MAX;) {
        hashes[count++] = history->actions[i].sku_hash;
    }
    *out_list = (struct hash_list){hashes, count};
    return STATUS_OK;
}

enum status matches_narrow(const struct stage_env *env, unsigned shard,
                           struct hash_list favoured, struct eligibility_query *query)
{
    const struct recommend_plan *plan = env->plan;
    const struct shard_range *range = shard_map_range(plan->map, SHARD_MAP_SKU, shard);
    const uint64_t start = range->start, last = range->end - 1 - range->start;
    query->in_stock = plan->stock != RECOMMEND_STOCK_NONE;
    query->location_ids = plan->location_ids;
    query->location_count = plan->location_count;
    query->demand = plan->demand;
    if (plan->by_product) { /* a product may have variants on any shard */
        query->favoured = favoured.hashes;
        query->favoured_count = favoured.count;
        return STATUS_OK;
    }
    uint64_t *own;
    for (uint32_t i = 0; i < favoured.count; i++) {
        query->favoured_count += favoured.hashes[i] - start <= last;
    }
    TRY(STAGE_NEW(env, own, query->favoured_count + 1));
    for (uint32_t i = 0, count = 0; i < favoured.count; i++) {
        own[count] = favoured.hashes[i];
        count += favoured.hashes[i] - start <= last;
    }
    query->favoured = own;
    return STATUS_OK;
}

static enum status matches_ask(const struct stage_matches *self, struct stage_env *env,
                               unsigned shard, struct hash_list favoured)
{
    struct eligibility_query query = {.filter = self->preferences->filter_text,
                                      .limit = ELIGIBILITY_SLICE_MAX,
                                      .best_matches = true};
    TRY(matches_narrow(env, shard, favoured, &query));
    struct recommend_ask *ask = stage_ask(env, RECOMMEND_ELIGIBLE, SHARD_MAP_SKU, shard);
    ask->eligibility = arena_copy(env->arena, &query, sizeof query);
    return stage_allocated(ask->eligibility);
}

static enum status matches_start(void *stage, struct stage_env *env)
{
    struct stage_matches *self = stage;
    unsigned shards = shard_map_count(env->plan->map, SHARD_MAP_SKU);
    struct hash_list favoured;
    if (stage_lists_matches(env->plan) || self->picker != NULL ||
        (self->tier->sources & SOURCE_BIT(QUERY)) == 0) {
        return STATUS_OK;
    }
    TRY(stage_allocated(self->picker = match_picker_new(NULL, 0, env->arena)));
    TRY(matches_favoured(self, env, &favoured));
    TRY(stage_round_open(env, shards));
    for (unsigned i = 0; i < shards; i++) {
        TRY(stage_shard_failed(env, SHARD_MAP_SKU, i)
                ? STATUS_OK
                : matches_ask(self, env, i, favoured));
    }
    return STATUS_OK;
}

static enum status matches_reply(void *stage, struct stage_env *env,
                                 const struct recommend_ask *ask,
                                 const struct recommend_reply *reply,
                                 struct coverage_range *effect)
{
    struct stage_matches *self = stage;
    const struct eligibility_slice *slice = reply->eligible;
    (void)env;
    (void)ask;
    if (reply->status != STATUS_OK) {
        return STATUS_OK;
    }
    if (slice == NULL || slice->relevance_count != slice->count) {
        effect->outcome = COVERAGE_PARTIAL;
        return STATUS_OK;
    }
    self->total += slice->candidates;
    match_picker_merge(self->picker,
                       &(struct match_list){slice->hashes, slice->relevances,
                                            slice->count, slice->favoured_count});
    return STATUS_OK;
}

static enum status matches_resume(void *stage, struct stage_env *env)
{
    struct stage_matches *self = stage;
    return match_picker_pool(
        self->picker, env->tables->degrees[RECOMMEND_DEGREES_SESSIONS],
        stage_min(POOL_PART_BASE + 2 * env->plan->count, MATCHES_POOL_PART_MAX),
        env->arena, &self->pool);
}

const struct stage_ops stage_matches_ops = {
    .start = matches_start, .reply = matches_reply, .resume = matches_resume};
