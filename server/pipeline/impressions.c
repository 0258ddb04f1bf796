/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/impressions.h"

#include <stdlib.h>

#include "shard/base/sorted.h"
#include "shard/customer/impressions.h"

static uint32_t list_count_since(struct impression_list all, uint64_t key,
                                 int64_t after_ms)
{
    uint32_t count = 0;
    uint32_t low = LOWER_BOUND(i, all.count, all.items[i].sku_hash < key);
    for (; low < all.count && all.items[low].sku_hash == key; low++) {
        count += all.items[low].at_ms > after_ms;
    }
    return count;
}

uint32_t impressions_since(const struct stage_impressions *impressions,
                           const struct recommend_plan *plan,
                           const struct stock_item *item, int64_t after_ms)
{
    uint32_t own =
        list_count_since(impressions->history->impressions, item->sku_hash, after_ms);
    uint64_t term =
        impressions->of_products.count > 0 ? products_term(plan, item->sku) : 0;
    if (term == 0) {
        return own;
    }
    uint32_t product =
        list_count_since(impressions->of_products, term, after_ms) +
        list_count_since(impressions->of_products,
                         hash64(item->sku->product_id, plan->map->hash_seed), after_ms);
    return own > product ? own : product;
}

static enum status impressions_start(void *stage, struct stage_env *env)
{
    struct stage_impressions *self = stage;
    const struct impression_list all = self->history->impressions;
    if (env->late || !self->targeting->has_caps || env->plan->separate_variants ||
        all.count == 0 || self->lookup.count > 0 ||
        !products_in_batch(self->stock, env->plan)) {
        return STATUS_OK;
    }
    TRY(sku_lookup_init(&self->lookup, all.count, env));
    for (uint32_t i = 0; i < all.count && self->lookup.count < ELIGIBILITY_LOOKUP_MAX;
         i++) {
        if (i == 0 || all.items[i].sku_hash != all.items[i - 1].sku_hash) {
            sku_lookup_add(&self->lookup, all.items[i].sku_hash, NULL);
        }
    }
    return stage_ask_owners(env, RECOMMEND_LOOKUP, self->lookup.hashes,
                            self->lookup.count, 0);
}

static enum status impressions_reply(void *stage, struct stage_env *env,
                                     const struct recommend_ask *ask,
                                     const struct recommend_reply *reply,
                                     struct coverage_range *effect)
{
    struct stage_impressions *self = stage;
    (void)env;
    if (reply->status == STATUS_OK && !sku_lookup_reply(&self->lookup, ask, reply)) {
        effect->outcome = COVERAGE_PARTIAL;
    }
    return STATUS_OK;
}

static int impression_compare(const void *left, const void *right)
{
    const struct customer_impression *a = left, *b = right;
    return (a->sku_hash > b->sku_hash) - (a->sku_hash < b->sku_hash);
}

static enum status impressions_resume(void *stage, struct stage_env *env)
{
    struct stage_impressions *self = stage;
    const struct impression_list all = self->history->impressions;
    struct customer_impression *items = NULL;
    uint32_t count = 0;
    TRY(STAGE_NEW(env, items, all.count));
    for (uint32_t i = 0, sku = 0; i < all.count; i++) {
        sku += all.items[i].sku_hash != self->lookup.hashes[sku];
        if (sku == self->lookup.count) {
            break;
        }
        uint64_t product = self->lookup.found[sku].product;
        items[count++] = (struct customer_impression){
            product != 0 ? product : all.items[i].sku_hash, all.items[i].at_ms};
    }
    qsort(items, count, sizeof *items, impression_compare);
    self->of_products = (struct impression_list){items, count};
    return STATUS_OK;
}

const struct stage_ops stage_impressions_ops = {
    .start = impressions_start, .reply = impressions_reply, .resume = impressions_resume};
