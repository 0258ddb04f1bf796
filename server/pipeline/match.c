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

static bool match_offer(const struct stage_targeting *targeting,
                        const struct filter *filter, const struct stock_item *item,
                        struct visit *visit)
{
    const struct priced_item priced = {.sku = item->sku,
                                       .available = item->stock->available,
                                       .expire_ms = item->stock->expire_ms};
    const struct offer offer =
        promotions_best(targeting->promotions, &targeting->offers, visit, &priced);
    const struct inventory_money price = offer_price(&offer, item->sku);
    return offer_filter_match(filter, item->sku, &price);
}

static enum status match_item(const struct stage_match *self, const struct stage_env *env,
                              const struct stock_item *item, struct visit *visit,
                              struct match_result *out)
{
    const struct recommend_plan *plan = env->plan;
    uint16_t rules[RULES_MAX];
    out->passes = item->sku->state == SKU_STATE_ACTIVE && item->sellable &&
                  preferences_allow(self->preferences, item->sku) &&
                  (plan->offer_filter == NULL ||
                   match_offer(self->targeting, plan->offer_filter, item, visit)) &&
                  (plan->filter == NULL ||
                   hash_index_find(&self->stock->candidates->listing->relevances,
                                   item->sku_hash, NULL) ||
                   plan->filter(plan->filter_context, item->sku));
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
