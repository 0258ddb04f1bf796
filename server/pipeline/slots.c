/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/slots.h"

#include "shard/merchandising/document.h"
#include "shard/merchandising/segment.h"

/* NULL if its owner did not reply. */
static const struct stock_item *slots_featured(const struct stage_slots *self,
                                               uint64_t sku_hash)
{
    const struct stock_batch *batch = &self->stock->first;
    for (uint32_t i = batch->reference_count; i < batch->count; i++) {
        if (batch->items[i].sku_hash == sku_hash) {
            return batch->items[i].stock != NULL ? &batch->items[i] : NULL;
        }
    }
    return NULL;
}

/* Unlike the match stage, this also tests a SKU that is sold out. Only exclude rules are selected. */
static bool featured_is_hidden(const struct stage_slots *self,
                               const struct stock_item *item)
{
    const struct stage_targeting *targeting = self->targeting;
    struct visit visit = targeting->visit;
    uint16_t matched[RULES_MAX];
    visit_set_item(&visit, item->sku, item->stock->available);
    return hash_list_has(self->history->dismissed, item->sku_hash) ||
           !preferences_allow(targeting->preferences, item->sku) ||
           (targeting->rules != NULL &&
            rules_match(targeting->rules, &targeting->selected, &visit, item->sku,
                        matched) > 0);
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
    if (item->sku != NULL && featured_is_hidden(self, item)) {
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
