/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/slots.h"

#include "shard/merchandising/document.h"
#include "shard/merchandising/segment.h"

/* NULL if there is no such SKU, or if its owner did not reply. */
static const struct stock_item *slots_featured(const struct stage_slots *self,
                                               uint64_t sku_hash)
{
    const struct stock_batch *batch = &self->stock->first;
    for (uint32_t i = batch->reference_count; i < batch->count; i++) {
        if (batch->items[i].sku_hash == sku_hash) {
            return batch->items[i].sku != NULL ? &batch->items[i] : NULL;
        }
    }
    return NULL;
}

/* Whether an earlier slot features the SKU or its product. */
static bool featured_before(const struct stage_slots *self,
                            const struct recommend_plan *plan,
                            const struct stock_item *item)
{
    uint64_t product = plan->separate_variants ? 0 : products_term(plan, item->sku);
    for (uint32_t i = 0; i < self->count; i++) {
        const struct stock_item *earlier = self->results[i].featured;
        if (earlier == item || (earlier != NULL && product != 0 &&
                                products_term(plan, earlier->sku) == product)) {
            return true;
        }
    }
    return false;
}

/* Unlike the match stage, this also tests a SKU that is sold out. Only exclude rules and caps are selected. */
static bool rules_hide(const struct stage_slots *self, const struct stage_env *env,
                       const struct stock_item *item)
{
    const struct stage_targeting *targeting = self->targeting;
    struct visit visit = targeting->visit;
    uint16_t matched[RULES_MAX];
    if (targeting->rules == NULL) {
        return false;
    }
    visit_set_item(&visit, item->sku, item->stock->available);
    uint32_t count =
        rules_match(targeting->rules, &targeting->selected, &visit, item->sku, matched);
    for (uint32_t i = 0; i < count; i++) {
        const struct rule *rule = &targeting->rules->entries[matched[i]];
        if (rule->action == RULE_EXCLUDE ||
            impressions_since(self->impressions, env->plan, item,
                              env->wall_ms - rule->window_ms) >= rule->impressions) {
            return true;
        }
    }
    return false;
}

static bool choice_applies(const struct stage_slots *self, const struct stage_env *env,
                           const struct content_choice *choice,
                           struct slot_result *result)
{
    const struct visit *visit = &self->targeting->visit;
    result->personal |= choice->targeting.personal && visit->shopper_known;
    if (!targeting_matches(&choice->targeting, visit)) {
        return false;
    }
    if (choice->featured_sku_id.size == 0) {
        return true;
    }
    const struct stock_item *item =
        slots_featured(self, hash64(choice->featured_sku_id, env->plan->map->hash_seed));
    if (item == NULL || (choice->require_stock && !item->stock->sellable)) {
        return false;
    }
    if (featured_before(self, env->plan, item)) {
        return false;
    }
    if (hash_list_has_sorted(self->exclusions->skus, item->sku_hash) ||
        products_excludes(self->products, env->plan, item->sku)) {
        result->personal |= self->history->consents && self->history->dismissed.count > 0;
        return false;
    }
    if (!preferences_allow(self->targeting->preferences, item->sku) ||
        rules_hide(self, env, item)) {
        result->personal |= self->history->consents;
        return false;
    }
    result->featured = item;
    return true;
}

static struct slot_result slot_choose(const struct stage_slots *self,
                                      const struct stage_env *env,
                                      const struct content_slot *slot)
{
    const struct merchandising *document = env->plan->merchandising;
    const struct stage_context *context = self->history->context;
    struct slot_result result = {0};
    struct recommend_trial *trial = &result.trial;
    if (context->customer != NULL && !context->customer->personalization_withdrawn) {
        trial->experiment = experiments_on(document, slot->name, env->wall_ms);
    }
    if (trial->experiment != NULL) {
        trial->arm = experiment_arm(trial->experiment, context->variant_key);
        result.personal = true;
    }
    uint32_t offered = content_slot_offered(document, slot, trial->arm);
    for (uint32_t i = 0; i < slot->count && result.choice == NULL; i++) {
        if ((offered >> i & 1) != 0 &&
            choice_applies(self, env, &slot->choices[i], &result)) {
            result.choice = &slot->choices[i];
        }
    }
    return result;
}

/* Offloaded, it yields after each slot. */
static enum status slots_resume(void *stage, struct stage_env *env)
{
    struct stage_slots *self = stage;
    const struct recommend_page_part *page = env->plan->page;
    do {
        self->results[self->count] = slot_choose(self, env, page->slots[self->count]);
    } while (++self->count < page->slot_count && env->tables != NULL);
    env->yielded = self->count < page->slot_count;
    return STATUS_OK;
}

static enum status slots_start(void *stage, struct stage_env *env)
{
    struct stage_slots *self = stage;
    TRY(STAGE_NEW(env, self->results, env->plan->page->slot_count));
    return slots_resume(self, env);
}

static bool slots_costly(const void *stage, const struct stage_env *env)
{
    const struct stage_slots *self = stage;
    const struct stock_batch *batch = &self->stock->first;
    uint64_t work = segments_work(env->plan->merchandising, self->history->facts);
    for (uint32_t i = batch->reference_count; i < batch->count; i++) {
        work += batch->items[i].sku != NULL
                    ? env->plan->page->slot_count *
                          filter_sku_work(self->targeting->cost, batch->items[i].sku)
                    : 0;
    }
    return work > FILTER_SLICE_WORK;
}

const struct stage_ops stage_slots_ops = {
    .start = slots_start, .resume = slots_resume, .costly = slots_costly};
