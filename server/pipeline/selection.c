/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/selection.h"

static enum drop_cause selection_offer(struct stage_selection *self,
                                       const struct recommend_plan *plan,
                                       const struct checked_item *item)
{
    enum drop_cause cause = shortlist_check(&self->list, plan, self->products, item);
    self->dropped[cause]++;
    if (cause == DROP_NONE) {
        shortlist_add(&self->list, plan, item);
    }
    return cause;
}

static enum status selection_take(struct stage_selection *self,
                                  const struct stage_env *env,
                                  const struct checked_item *item)
{
    if (item->verdict.excluded) {
        self->dropping_rules += self->dropped_by_rule[item->verdict.rules[0]]++ == 0;
    }
    enum drop_cause cause = selection_offer(self, env->plan, item);
    if (cause == DROP_VARIANT || cause == DROP_EXCLUDED) {
        self->deferred = stage_grow(env->arena, self->deferred, self->deferred_count,
                                    &self->deferred_capacity, sizeof *self->deferred);
        TRY(stage_allocated(self->deferred));
        self->deferred[self->deferred_count++] = (struct selection_deferred){item, cause};
    }
    return STATUS_OK;
}

/* A fetched item is shown only in a position that its boosts give it. Otherwise it waits for its turn
 * in the queue. */
static void selection_take_fetched(struct stage_selection *self,
                                   const struct recommend_plan *plan,
                                   const struct checked_item *item)
{
    if (item->position <= plan_page_size(plan) &&
        shortlist_check(&self->list, plan, self->products, item) == DROP_NONE) {
        shortlist_add(&self->list, plan, item);
        self->has_fetched = true;
    }
}

/* No given item is dropped, but those that cannot be sold come last. */
static void selection_take_given(struct stage_selection *self,
                                 const struct recommend_plan *plan, bool sellable)
{
    for (uint32_t i = 0; i < self->verdicts->count; i++) {
        const struct checked_item *item = &self->verdicts->items[i];
        if (item->read->sellable == sellable &&
            !shortlist_has(&self->pins->list, item->read->sku_hash)) {
            shortlist_add(&self->list, plan, item);
        }
    }
}

static enum status selection_start(void *stage, struct stage_env *env)
{
    struct stage_selection *self = stage;
    const struct shortlist *pins = &self->pins->list;
    const struct rules *rules = self->targeting->rules;
    if (self->list.items == NULL) {
        TRY(shortlist_init(&self->list, pins, env));
    }
    if (self->dropped_by_rule == NULL && rules != NULL) {
        TRY(STAGE_NEW_ZEROED(env, self->dropped_by_rule, rules->count));
    }
    if (env->plan->given_count > 0) {
        selection_take_given(self, env->plan, true);
        selection_take_given(self, env->plan, false);
        return STATUS_OK;
    }
    for (uint32_t i = 0; i < self->verdicts->count && self->list.count < env->plan->count;
         i++) {
        const struct checked_item *item = &self->verdicts->items[i];
        if (shortlist_has(self->has_fetched ? &self->list : pins, item->read->sku_hash)) {
            continue;
        }
        if (item->read->fetched) {
            selection_take_fetched(self, env->plan, item);
        } else {
            TRY(selection_take(self, env, item));
        }
    }
    return STATUS_OK;
}

const struct stage_ops stage_selection_ops = {.start = selection_start};

/* Each variant that is shown is an impression of its product. */
static bool variant_capped(const struct shortlist *list,
                           const struct recommend_plan *plan,
                           const struct checked_item *item)
{
    uint64_t product = products_term(plan, item->read->sku);
    uint32_t shown = 0;
    for (uint32_t i = 0; item->cap_room != UINT32_MAX && i < list->count; i++) {
        shown += list->items[i].product == product;
    }
    return shown >= item->cap_room;
}

void selection_fill(const struct stage_selection *selection,
                    const struct recommend_plan *plan, struct shortlist *list)
{
    if (plan->page != NULL || stage_lists_matches(plan)) {
        return; /* it has no product twice */
    }
    for (uint32_t i = 0; i < selection->deferred_count && list->count < plan->count;
         i++) {
        const struct selection_deferred *each = &selection->deferred[i];
        if (each->cause == DROP_VARIANT &&
            !shortlist_has(list, each->item->read->sku_hash) &&
            !variant_capped(list, plan, each->item) &&
            !shortlist_group_full(list, plan, each->item->read->sku)) {
            shortlist_add(list, plan, each->item);
        }
    }
}

void selection_release(struct stage_selection *selection,
                       const struct recommend_plan *plan, uint32_t count)
{
    selection->released = count;
    for (uint32_t i = 0;
         i < selection->deferred_count && selection->list.count < plan->count; i++) {
        struct selection_deferred *each = &selection->deferred[i];
        if (each->cause == DROP_EXCLUDED) {
            selection->dropped[DROP_EXCLUDED]--;
            each->cause = selection_offer(selection, plan, each->item);
        }
    }
}
