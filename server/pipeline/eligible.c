/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/eligible.h"

#include <stdlib.h>
#include <string.h>

#include "shard/base/assert.h"
#include "shard/base/sorted.h"

enum {
    ELIGIBLE_PREFETCHED = 8,
};

static int compare_hashes(const void *left, const void *right)
{
    const struct eligible_sku *a = left, *b = right;
    return (a->sku_hash > b->sku_hash) - (a->sku_hash < b->sku_hash);
}

static inline bool eligible_before(const struct eligible_sku *a,
                                   const struct eligible_sku *b)
{
    for (unsigned i = 0; i < ELIGIBLE_KEYS; i++) {
        if (a->keys[i] != b->keys[i]) {
            return a->keys[i] > b->keys[i];
        }
    }
    return a->sku_hash < b->sku_hash;
}

static void eligible_trim(struct stage_eligible *self)
{
    if (self->count > RECOMMEND_ELIGIBLE_MAX) {
        SELECT_FIRST(self->skus, self->count, RECOMMEND_ELIGIBLE_MAX, eligible_before)
        self->count = RECOMMEND_ELIGIBLE_MAX;
        self->pass.overflowed = true;
    }
}

static enum status eligible_add(struct stage_eligible *self,
                                const struct eligible_sku *sku, struct arena *arena)
{
    if (self->count == 2 * RECOMMEND_ELIGIBLE_MAX) {
        eligible_trim(self);
    }
    if (self->pass.overflowed &&
        eligible_before(&self->skus[RECOMMEND_ELIGIBLE_MAX - 1], sku)) {
        return STATUS_OK;
    }
    self->skus = stage_grow(arena, self->skus, self->count, &self->capacity, sizeof *sku);
    TRY(stage_allocated(self->skus));
    self->skus[self->count++] = *sku;
    return STATUS_OK;
}

void eligible_prune(struct stage_eligible *eligible)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < eligible->count; i++) {
        if (candidates_is_new(eligible->candidates, eligible->skus[i].sku_hash,
                              eligible->skus[i].item)) {
            eligible->skus[kept++] = eligible->skus[i];
        }
    }
    eligible->count = kept;
}

/* The order of the remaining tiers: new or rising, popular at the places, popular anywhere. */
struct scan_order {
    bool arrivals;
    int64_t arrivals_from_ms;
    struct trending_query queries[ELIGIBLE_KEYS];
};

static void scan_order_init(struct scan_order *order, const struct tier *tier,
                            const struct stage_env *env)
{
    const struct placement *placement = env->plan->placement;
    bool local = env->plan->place_count > 0;
    *order = (struct scan_order){
        .arrivals = tier_has_ahead(tier, placement, RECOMMEND_SOURCE_ARRIVALS),
        .arrivals_from_ms = sources_arrivals_from_ms(env)};
    if (tier_has_ahead(tier, placement, RECOMMEND_SOURCE_TRENDING)) {
        order->queries[0] = sources_trending_query(env, local, false);
    }
    if (local) {
        order->queries[1] = sources_trending_query(env, true, true);
    }
    order->queries[2] = sources_trending_query(env, false, true);
}

static void scan_order_keys(const struct scan_order *order, struct eligible_sku *sku)
{
    if (order->arrivals && sku->create_ms >= order->arrivals_from_ms) {
        sku->keys[0] = INT64_MAX;
        sku->keys[1] = sku->create_ms;
        return;
    }
    for (unsigned i = 0; i < ELIGIBLE_KEYS; i++) {
        sku->keys[i] = trending_score(&order->queries[i], sku->item);
    }
}

static bool probe_found_too_many(const struct stage_eligible *self)
{
    return !self->tier->scan && self->pass.candidates > RECOMMEND_ELIGIBLE_MAX;
}

static enum status eligible_reply(void *stage, struct stage_env *env,
                                  const struct recommend_ask *ask,
                                  const struct recommend_reply *reply,
                                  struct coverage_range *effect)
{
    struct stage_eligible *self = stage;
    struct eligible_pass *pass = &self->pass;
    const struct eligibility_slice *slice = reply->eligible;
    struct scan_order order;
    if (reply->status != STATUS_OK || slice == NULL) {
        effect->outcome = reply->status == STATUS_OK ? COVERAGE_PARTIAL : effect->outcome;
        effect->outcome = pass->early ? COVERAGE_NONE : effect->outcome;
        pass->incomplete = true;
        return STATUS_OK;
    }
    self->cursors[ask->shard] = (struct eligible_cursor){slice->next, slice->more};
    pass->candidates += pass->first_round ? slice->candidates : 0;
    pass->filtered += slice->filtered;
    pass->not_sellable += slice->not_sellable;
    uint64_t keys[ELIGIBILITY_SLICE_MAX];
    const uint64_t *items = slice->hashes;
    if (env->plan->by_product && slice->count > 0) {
        ASSERT(slice->count <= ELIGIBILITY_SLICE_MAX);
        items = memcpy(keys, slice->hashes, slice->count * sizeof *keys);
        product_map_keys(env->tables->products, keys, slice->count);
    }
    scan_order_init(&order, self->tier, env);
    for (uint32_t i = 0; i < slice->count && !probe_found_too_many(self); i++) {
        struct eligible_sku sku = {
            .sku_hash = slice->hashes[i],
            .item = items[i],
            .create_ms = slice->create_ms != NULL ? slice->create_ms[i] : INT64_MIN};
        if (!candidates_is_new(self->candidates, sku.sku_hash, sku.item)) {
            continue;
        }
        if (self->tier->scan) {
            degree_table_prefetch(
                env->tables->degrees[RECOMMEND_DEGREES_SESSIONS],
                items[stage_min(i + ELIGIBLE_PREFETCHED, slice->count - 1)]);
            scan_order_keys(&order, &sku);
        }
        TRY(eligible_add(self, &sku, env->arena));
    }
    return STATUS_OK;
}

static uint32_t cursors_open(const struct stage_eligible *self,
                             const struct stage_env *env)
{
    uint32_t open = 0;
    for (unsigned i = 0; i < shard_map_count(env->plan->map, SHARD_MAP_SKU); i++) {
        open += self->cursors[i].open;
    }
    return open;
}

/* Asks every shard that has more for its next slice. */
static enum status eligible_ask(struct stage_eligible *self, struct stage_env *env)
{
    bool probes = !self->tier->scan && self->pass.first_round;
    struct eligibility_query slice = {
        .limit = ELIGIBILITY_SLICE_MAX,
        .candidates_max = probes ? RECOMMEND_ELIGIBLE_MAX : 0,
        .with_create_ms =
            tier_has_ahead(self->tier, env->plan->placement, RECOMMEND_SOURCE_ARRIVALS)};
    TRY(stage_round_open(env, cursors_open(self, env)));
    for (unsigned i = 0; i < shard_map_count(env->plan->map, SHARD_MAP_SKU); i++) {
        if (self->cursors[i].open) {
            struct recommend_ask *ask =
                stage_ask(env, RECOMMEND_ELIGIBLE, SHARD_MAP_SKU, i);
            ask->scans = !probes;
            slice.from = self->cursors[i].from;
            self->cursors[i].open = false; /* and stays so if the shard does not reply */
            TRY(pushdown_ask(self->pushdown, env, ask, slice));
        }
    }
    return STATUS_OK;
}

static enum status eligible_start(void *stage, struct stage_env *env)
{
    struct stage_eligible *self = stage;
    unsigned shards = shard_map_count(env->plan->map, SHARD_MAP_SKU);
    TRY(STAGE_NEW(env, self->cursors, shards));
    for (unsigned i = 0; i < shards; i++) {
        self->cursors[i] =
            (struct eligible_cursor){.open = !stage_shard_failed(env, SHARD_MAP_SKU, i)};
    }
    self->count = 0;
    self->pass = (struct eligible_pass){.early = self->tier->end == 0,
                                        .first_round = true,
                                        .closed_count = self->pushdown->closed.count};
    return eligible_ask(self, env);
}

static enum status eligible_resume(void *stage, struct stage_env *env)
{
    struct stage_eligible *self = stage;
    bool open = cursors_open(self, env) > 0;
    self->pass.first_round = false;
    if (probe_found_too_many(self)) {
        self->knowledge = ELIGIBLE_MANY;
        self->count = 0;
        return STATUS_OK;
    }
    if (open && !env->scan_spent) {
        return eligible_ask(self, env);
    }
    if (self->pass.early && (open || self->pass.incomplete)) {
        self->count = 0;
        return STATUS_OK;
    }
    self->early = self->pass.early ? self->pass : self->early;
    eligible_trim(self);
    if (self->count > 0) {
        qsort(self->skus, self->count, sizeof *self->skus, compare_hashes);
    }
    self->knowledge = self->pass.overflowed ? ELIGIBLE_BEST : ELIGIBLE_ALL;
    return STATUS_OK;
}

const struct stage_ops stage_eligible_ops = {
    .start = eligible_start, .reply = eligible_reply, .resume = eligible_resume};
