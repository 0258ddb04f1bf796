/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/products.h"

#include "shard/inventory/sku_term.h"

uint64_t products_term(const struct recommend_plan *plan, const struct inventory_sku *sku)
{
    return sku != NULL && sku->product_id.size > 0 && stage_pushes_down(plan)
               ? sku_term_of(plan->map->hash_seed, sku, SKU_TERM_PRODUCT,
                             (struct slice){0})
               : 0;
}

bool products_excludes(const struct stage_products *products,
                       const struct recommend_plan *plan, const struct inventory_sku *sku)
{
    uint64_t product = products_term(plan, sku);
    return product != 0 &&
           (hash_list_has_sorted(products->excluded, product) ||
            (products->parents.count > 0 &&
             hash_list_has_sorted(products->parents,
                                  hash64(sku->product_id, plan->map->hash_seed))));
}

static void products_publish(struct stage_products *self)
{
    const struct hash_list skus = self->exclusions->skus,
                           dismissed = self->exclusions->history->dismissed;
    uint32_t count = 0, parents = 0;
    for (uint32_t i = 0; i < skus.count; i++) {
        if (self->of_excluded[i] != 0) {
            self->sorted[count++] = self->of_excluded[i];
        } else if (hash_list_has(dismissed, skus.hashes[i])) {
            self->sorted[skus.count - ++parents] = skus.hashes[i];
        }
    }
    self->excluded = hash_list_sort(self->sorted, count);
    self->parents = hash_list_sort(self->sorted + skus.count - parents, parents);
    self->version++;
}

void products_release(struct stage_products *products, struct hash_list skus)
{
    const struct hash_list excluded = products->exclusions->skus;
    products->released = skus;
    if (products->of_excluded == NULL) {
        return;
    }
    for (uint32_t i = 0; i < excluded.count; i++) {
        if (hash_list_has(skus, excluded.hashes[i])) {
            products->of_excluded[i] = 0;
        }
    }
    products_publish(products);
}

/* A pin may show a reference. */
bool products_in_batch(const struct stage_stock *stock, const struct recommend_plan *plan)
{
    const struct stock_batch *batch = &stock->current;
    for (uint32_t i = stock->targeting->has_pins ? 0 : batch->reference_count;
         i < batch->count; i++) {
        if (products_term(plan, batch->items[i].sku) != 0) {
            return true;
        }
    }
    return false;
}

static enum status products_start(void *stage, struct stage_env *env)
{
    struct stage_products *self = stage;
    const struct recommend_plan *plan = env->plan;
    const struct hash_list excluded = self->exclusions->skus;
    if (env->late || (plan->given_count > 0 && !stage_fills_slots(plan)) ||
        self->of_excluded != NULL || excluded.count == 0 ||
        !products_in_batch(self->stock, plan)) {
        return STATUS_OK;
    }
    TRY(STAGE_NEW_ZEROED(env, self->of_excluded, 2 * (size_t)excluded.count));
    self->sorted = self->of_excluded + excluded.count;
    TRY(sku_lookup_init(&self->lookup, excluded.count, env));
    for (uint32_t i = 0; i < excluded.count; i++) {
        /* A dismissal covers the product even if the request separates variants. */
        if (plan->separate_variants &&
            !hash_list_has(self->exclusions->history->dismissed, excluded.hashes[i])) {
            continue;
        }
        if (hash_list_has(self->released, excluded.hashes[i])) {
            continue;
        }
        const struct stock_item *known = stock_reference(self->stock, excluded.hashes[i]);
        if (known != NULL && known->stock != NULL) {
            self->of_excluded[i] = products_term(plan, known->sku);
        } else if (plan->by_product) {
            const uint64_t key =
                product_map_key(env->tables->products, excluded.hashes[i]);
            self->of_excluded[i] = key != excluded.hashes[i] ? key : 0;
        } else if (self->lookup.count < ELIGIBILITY_LOOKUP_MAX) {
            sku_lookup_add(&self->lookup, excluded.hashes[i], &self->of_excluded[i]);
        }
    }
    if (self->lookup.count > 0) {
        return stage_ask_owners(env, RECOMMEND_LOOKUP, self->lookup.hashes,
                                self->lookup.count, 0);
    }
    products_publish(self);
    return STATUS_OK;
}

static enum status products_reply(void *stage, struct stage_env *env,
                                  const struct recommend_ask *ask,
                                  const struct recommend_reply *reply,
                                  struct coverage_range *effect)
{
    struct stage_products *self = stage;
    (void)env;
    if (reply->status == STATUS_OK && !sku_lookup_reply(&self->lookup, ask, reply)) {
        effect->outcome = COVERAGE_PARTIAL;
    }
    return STATUS_OK;
}

static enum status products_resume(void *stage, struct stage_env *env)
{
    struct stage_products *self = stage;
    (void)env;
    sku_lookup_store(&self->lookup, true);
    products_publish(self);
    return STATUS_OK;
}

const struct stage_ops stage_products_ops = {
    .start = products_start, .reply = products_reply, .resume = products_resume};
