/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/match.h"

#include "shard/inventory/query/item_facts.h"
#include "shard/merchandising/rule_cache.h"

/* References are tested only if a pin may show them. */
static uint32_t match_first(const struct stage_match *self)
{
    return self->targeting->has_pins ? 0 : self->stock->current.reference_count;
}

static uint64_t match_work(const struct stage_match *self, uint32_t index)
{
    const struct inventory_sku *sku = self->stock->current.items[index].sku;
    return sku != NULL && self->targeting->cost.tests > 0
               ? filter_sku_work(self->targeting->cost, sku)
               : 0;
}

static struct inventory_money offered_price(const struct stage_targeting *targeting,
                                            const struct stock_item *item,
                                            struct visit *visit)
{
    const struct priced_item priced = {.sku = item->sku,
                                       .available = item->stock->available,
                                       .expire_ms = item->stock->expire_ms};
    const struct offer offer =
        promotions_best(targeting->promotions, &targeting->offers, visit, &priced);
    return offer_price(&offer, item->sku);
}

/* Another size must deserve the place of the listed variant: by its words and, in a page by price, by its price. */
static bool match_request(const struct stage_match *self,
                          const struct recommend_plan *plan,
                          const struct stock_item *item, struct visit *visit)
{
    const struct stage_listing *listing = self->stock->candidates->listing;
    const uint64_t listed = item->candidate.variants.listed;
    const bool resized = listed != 0 && listed != item->sku_hash;
    const bool by_price = resized && listing_is_by_price(plan->listing.order);
    if (plan->offer_filter != NULL || by_price) {
        const struct inventory_money price = offered_price(self->targeting, item, visit);
        const struct listing_match *match = listing_match_of(listing, listed);
        if (!offer_filter_match(plan->offer_filter, item->sku, &price) ||
            (by_price &&
             (match == NULL || !listing_match_costs(&listing->query, match, &price)))) {
            return false;
        }
    }
    if (hash_index_find(&listing->relevances, item->sku_hash, NULL)) {
        return !resized || !listing_is_partial(listing, item->sku_hash);
    }
    return plan->filter == NULL || plan->filter(plan->filter_context, item->sku);
}

static enum status match_item(const struct stage_match *self, const struct stage_env *env,
                              const struct stock_item *item, struct visit *visit,
                              struct match_result *out)
{
    const struct recommend_plan *plan = env->plan;
    uint16_t rules[RULES_MAX];
    out->passes =
        item->sku->state == SKU_STATE_ACTIVE && item->sellable &&
        preferences_allow(self->preferences, item->sku) &&
        !hash_list_has(self->stock->candidates->exclusions->exchanged, item->sku_hash) &&
        match_request(self, plan, item, visit);
    /* Given items are shown even if they do not pass. */
    if (self->preferences->count > 0 && (out->passes || plan->given_count > 0)) {
        out->favours = preferences_favouring(self->preferences, item->sku, out->passes);
    }
    if (!out->passes || self->targeting->rules == NULL) {
        return STATUS_OK;
    }
    visit_set_item(visit, item->sku, item->stock->available);
    const struct rule_match match = {plan->merchandising, &self->targeting->selected,
                                     visit, item->sku_hash, item->sku};
    out->rule_count = (uint16_t)rule_cache_match(
        env->tables != NULL ? env->tables->rule_cache : NULL, &match, rules);
    if (out->rule_count == 0) {
        return STATUS_OK;
    }
    out->rules = arena_copy(env->arena, rules, out->rule_count * sizeof *rules);
    return stage_allocated(out->rules);
}

/* Offloaded, it yields after each slice of work. */
static enum status match_resume(void *stage, struct stage_env *env)
{
    struct stage_match *self = stage;
    const struct stock_batch *batch = &self->stock->current;
    struct visit visit = self->targeting->visit;
    for (uint64_t work = 0; work < FILTER_SLICE_WORK && self->next < batch->count;
         self->next++) {
        const struct stock_item *item = &batch->items[self->next];
        work += env->tables == NULL ? match_work(self, self->next) : 0;
        if (item->sku != NULL) {
            TRY(match_item(self, env, item, &visit, &self->results[self->next]));
        }
    }
    env->yielded = self->next < batch->count;
    return STATUS_OK;
}

static enum status match_start(void *stage, struct stage_env *env)
{
    struct stage_match *self = stage;
    TRY(STAGE_NEW_ZEROED(env, self->results, self->stock->current.count));
    self->next = match_first(self);
    return match_resume(self, env);
}

static bool match_costly(const void *stage, const struct stage_env *env)
{
    const struct stage_match *self = stage;
    uint32_t end = self->targeting->cost.tests > 0 ? self->stock->current.count : 0;
    uint64_t work = 0;
    (void)env;
    for (uint32_t i = match_first(self); i < end && work <= FILTER_SLICE_WORK; i++) {
        work += match_work(self, i);
    }
    return work > FILTER_SLICE_WORK;
}

const struct stage_ops stage_match_ops = {
    .start = match_start, .resume = match_resume, .costly = match_costly};
