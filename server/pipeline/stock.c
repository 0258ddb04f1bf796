/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/stock.h"

#include <string.h>

#include "shard/base/memory.h"
#include "shard/base/mutant.h"
#include "shard/inventory/kit.h"

enum {
    STOCK_PIECE_SKUS = 8, /* so many of the largest fit into one reply */
};

const struct stock_item *stock_reference(const struct stage_stock *stock,
                                         uint64_t sku_hash)
{
    for (uint32_t i = 0; i < stock->first.reference_count; i++) {
        if (stock->first.items[i].sku_hash == sku_hash) {
            return &stock->first.items[i];
        }
    }
    return NULL;
}

static enum status stock_list(struct stage_stock *self, struct stage_env *env)
{
    uint32_t references = self->batch->with_references ? self->references->count : 0;
    uint32_t count = references + self->batch->count;
    struct stock_item *items = NULL;
    TRY(STAGE_NEW_ZEROED(env, items, count));
    for (uint32_t i = 0; i < references; i++) {
        items[i].sku_hash = self->references->hashes[i];
    }
    for (uint32_t i = references; i < count; i++) {
        items[i].candidate = self->candidates->queue[self->batch->first + i - references];
        if (items[i].candidate.variants.product != 0) {
            const struct variant_choice *choice =
                &self->candidates->seeds->pooling->choice;
            items[i].candidate = candidate_as(
                items[i].candidate, variant_best(choice, &items[i].candidate.variants),
                choice->arena);
        }
        items[i].sku_hash = items[i].candidate.item->sku_hash;
    }
    self->current = (struct stock_batch){items, references, count};
    self->read_before = 0;
    self->batch_count++;
    return STATUS_OK;
}

static enum status stock_add_fetched(struct stage_stock *self, struct stage_env *env)
{
    struct stock_batch *batch = &self->current;
    struct stock_item *items = NULL;
    TRY(STAGE_NEW(env, items, batch->count + self->batch->fetched_count));
    memcpy(items, batch->items, batch->count * sizeof *items);
    batch->items = items;
    self->read_before = batch->count;
    for (uint32_t i = 0; i < self->batch->fetched_count; i++) {
        const struct candidate fetched = self->batch->fetched[i];
        items[batch->count++] = (struct stock_item){.sku_hash = fetched.item->sku_hash,
                                                    .candidate = fetched,
                                                    .fetched = fetched.replaces == 0};
    }
    return STATUS_OK;
}

static enum status stock_start(void *stage, struct stage_env *env)
{
    struct stage_stock *self = stage;
    uint64_t *hashes = NULL;
    TRY((self->batch->fetched_count > 0 ? stock_add_fetched : stock_list)(self, env));
    uint32_t count = self->current.count - self->read_before;
    TRY(STAGE_NEW(env, hashes, count));
    for (uint32_t i = 0; i < count; i++) {
        hashes[i] = self->current.items[self->read_before + i].sku_hash;
    }
    self->parts = NULL;
    if (self->batch_count == 1) {
        self->first = self->current;
    }
    if (env->late) {
        return STATUS_OK; /* given items are returned even without their stock */
    }
    /* Listed matches need no such test, but their other sizes and those that rules bring in do. */
    bool tests_words = env->plan->query.size > 0 &&
                       (!stage_lists_matches(env->plan) || self->targeting->has_pins ||
                        self->read_before > 0 ||
                        self->candidates->seeds->pooling->choice.size_count > 0);
    TRY(stage_ask_owners(env, RECOMMEND_RANK, hashes, count, 0));
    for (uint32_t i = 0; i < env->round.count; i++) {
        env->round.asks[i].brief = !self->targeting->reads_attributes && !tests_words;
    }
    return STATUS_OK;
}

/* The reply was too large: requests the same SKUs in pieces. */
static enum status stock_split(struct stage_env *env, const struct recommend_ask *ask)
{
    uint32_t count = ask->sku_hash_count;
    uint32_t piece = count > STOCK_PIECE_SKUS ? STOCK_PIECE_SKUS : 1;
    if (count == 1) {
        return STATUS_TOO_LARGE;
    }
    TRY(stage_round_extend(env, (count + piece - 1) / piece));
    for (uint32_t first = 0; first < count; first += piece) {
        struct recommend_ask *part = stage_ask(env, ask->kind, ask->table, ask->shard);
        part->sku_hashes = ask->sku_hashes + first;
        part->indexes = ask->indexes + first;
        part->sku_hash_count = stage_min(count - first, piece);
        part->brief = ask->brief;
    }
    return STATUS_OK;
}

/* With the request's price, which every later stage then sees. NULL past the arena's limit. */
static const struct inventory_availability *
stock_priced(const struct inventory_availability *stock, const struct stage_env *env)
{
    if (stock->sku == NULL || !price_scope_concerns(&env->plan->prices, stock->sku)) {
        return stock;
    }
    struct inventory_availability *copy = arena_copy(env->arena, stock, sizeof *copy);
    struct inventory_sku *sku = arena_copy(env->arena, stock->sku, sizeof *sku);
    if (copy == NULL || sku == NULL) {
        return NULL;
    }
    price_scope_apply(&env->plan->prices, 1, sku);
    copy->stored = stock->sku;
    copy->sku = sku;
    return copy;
}

/* Other requests have run since these were written. */
static void stock_prefetch(const struct stage_stock *self,
                           const struct recommend_ask *ask,
                           const struct recommend_reply *reply)
{
    for (uint32_t i = 0; i < ask->sku_hash_count; i++) {
        const struct inventory_sku *sku = reply->availabilities[i].sku;
        const struct stock_item *item =
            &self->current.items[self->read_before + ask->indexes[i]];
        if (sku != NULL) {
            memory_prefetch(sku);
            memory_prefetch(&sku->state);
            memory_prefetch(&sku->kit);
            memory_prefetch(&sku->list_prices);
        }
        if (item->candidate.item != NULL) {
            memory_prefetch(item->candidate.item);
        }
    }
}

/* With sold_out_last, the shards list a sold-out variant only if its product has no other. */
static bool stock_is_optional(const struct stage_stock *self,
                              const struct recommend_plan *plan,
                              const struct stock_item *item)
{
    if (plan->stock == RECOMMEND_STOCK_NONE || MUTANT(stock_unchecked)) {
        return true;
    }
    if (!plan->listing.sold_out_last) {
        return false;
    }
    const struct listing_match *listed =
        listing_match_of(self->candidates->listing, item->candidate.variants.listed);
    return hash_index_find(&self->candidates->index, item->sku_hash, NULL) ||
           (listed != NULL && (listed->rank & LISTING_RANK_IN_STOCK) == 0);
}

static enum status stock_reply(void *stage, struct stage_env *env,
                               const struct recommend_ask *ask,
                               const struct recommend_reply *reply,
                               struct coverage_range *effect)
{
    struct stage_stock *self = stage;

    effect->candidates = self->parts == NULL ? ask->sku_hash_count : 0;
    if (reply->status == STATUS_TOO_LARGE) {
        effect->outcome = COVERAGE_NONE;
        return stock_split(env, ask);
    }
    if (reply->status != STATUS_OK) {
        return STATUS_OK;
    }
    if (reply->availability_count != ask->sku_hash_count) {
        effect->outcome = COVERAGE_PARTIAL;
        return STATUS_OK;
    }
    if (self->parts != NULL) {
        for (uint32_t i = 0; i < ask->sku_hash_count; i++) {
            self->parts[ask->indexes[i]] = &reply->availabilities[i];
        }
        return STATUS_OK;
    }
    const struct recommend_reply *copy = arena_copy(env->arena, reply, sizeof *reply);
    stock_prefetch(self, ask, reply);
    for (uint32_t i = 0; i < ask->sku_hash_count; i++) {
        struct stock_item *item =
            &self->current.items[self->read_before + ask->indexes[i]];
        item->stock = stock_priced(&reply->availabilities[i], env);
        TRY(stage_allocated(item->stock));
        item->sku = item->stock->found ? item->stock->sku : NULL;
        item->reply = copy;
        item->shard = ask->shard;
        item->sellable = item->sku != NULL && (stock_is_optional(self, env->plan, item)
                                                   ? item->sku->state == SKU_STATE_ACTIVE
                                                   : item->stock->sellable);
    }
    return stage_allocated(copy);
}

static struct slice stock_kit(const struct stock_item *item)
{
    return item->stock != NULL && kit_unlimited(item->stock) ? item->sku->kit
                                                             : slice_of(NULL, 0);
}

/* Counts the parts of the batch's kits, and writes their hashes unless `out` is NULL. */
static uint32_t stock_parts(const struct stage_stock *self, const struct stage_env *env,
                            uint64_t *out)
{
    uint32_t count = 0;
    for (uint32_t i = self->read_before; i < self->current.count; i++) {
        struct slice kit = stock_kit(&self->current.items[i]);
        for (struct kit_part part; kit_next(&kit, &part); count++) {
            if (out != NULL) {
                out[count] = hash64(part.sku_id, env->plan->map->hash_seed);
            }
        }
    }
    return count;
}

static enum status stock_limit_kits(struct stage_stock *self, struct stage_env *env)
{
    for (uint32_t i = self->read_before, at = 0; i < self->current.count; i++) {
        struct stock_item *item = &self->current.items[i];
        struct slice kit = stock_kit(item);
        if (kit.size == 0) {
            continue;
        }
        struct inventory_availability *stock =
            arena_copy(env->arena, item->stock, sizeof *stock);
        struct inventory_sku *sku = arena_copy(env->arena, item->sku, sizeof *sku);
        TRY(stage_allocated(stock));
        TRY(stage_allocated(sku));
        kit_fill_cost(sku, self->parts + at, env->wall_ms);
        item->sku = stock->sku = sku;
        for (struct kit_part part; kit_next(&kit, &part); at++) {
            kit_limit(stock, self->parts[at], part.quantity, env->plan->demand.quantity);
        }
        item->stock = stock;
        item->sellable = item->sellable &&
                         (stock->sellable || stock_is_optional(self, env->plan, item));
    }
    return STATUS_OK;
}

/* A part that is not read in time counts as sold out. */
static enum status stock_resume(void *stage, struct stage_env *env)
{
    struct stage_stock *self = stage;
    uint32_t count = self->parts == NULL ? stock_parts(self, env, NULL) : 0;
    uint64_t *hashes = NULL;
    if (count > 0) {
        TRY(stage_allocated(self->parts =
                                arena_zalloc(env->arena, count * sizeof(void *))));
        TRY(STAGE_NEW(env, hashes, count));
    }
    if (count == 0 || env->late) {
        return self->parts != NULL ? stock_limit_kits(self, env) : STATUS_OK;
    }
    TRY(stage_ask_owners(env, RECOMMEND_RANK, hashes, stock_parts(self, env, hashes), 0));
    for (uint32_t i = 0; i < env->round.count; i++) {
        env->round.asks[i].brief = true;
    }
    return STATUS_OK;
}

const struct stage_ops stage_stock_ops = {
    .start = stock_start, .reply = stock_reply, .resume = stock_resume};
