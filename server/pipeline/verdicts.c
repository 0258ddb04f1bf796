/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/verdicts.h"

#include <math.h>

#include "shard/base/assert.h"

static enum drop_cause ineligibility(const struct stage_upsell *upsell,
                                     const struct stock_item *item,
                                     const struct match_result *match)
{
    if (item->stock == NULL) {
        return DROP_UNANSWERED;
    }
    if (item->sku == NULL || item->sku->state != SKU_STATE_ACTIVE) {
        return DROP_NOT_LISTED;
    }
    if (!item->sellable) {
        return DROP_NOT_SELLABLE;
    }
    return match->passes && upsell_admits(upsell, item) ? DROP_NONE : DROP_FILTERED;
}

/* Pins that match stay in the verdict, and caps that are not reached leave it. */
static enum status verdict_apply(const struct stage_verdicts *self,
                                 const struct stage_env *env,
                                 const struct match_result *match,
                                 struct checked_item *item)
{
    struct recommend_verdict *verdict = &item->verdict;
    uint16_t acting[RULES_MAX], kept = 0;
    for (uint32_t left = match->favours & self->preferences->boosts; left != 0;
         left &= left - 1) {
        item->factor *= PREFERENCE_FACTOR;
    }
    for (uint32_t i = 0; i < match->rule_count && !verdict->excluded; i++) {
        const struct rule *rule = &self->targeting->rules->entries[match->rules[i]];
        if (rule->action == RULE_CAP) {
            uint32_t seen = impressions_since(self->impressions, env->plan, item->read,
                                              env->wall_ms - rule->window_ms);
            item->cap_room = stage_min(
                item->cap_room, rule->impressions - stage_min(seen, rule->impressions));
        }
        verdict->excluded = rule->action == RULE_EXCLUDE || item->cap_room == 0;
        kept = verdict->excluded ? 0 : kept;
        if (verdict->excluded || rule->action != RULE_CAP) {
            acting[kept++] = match->rules[i];
        }
        item->factor *= rule->action == RULE_BOOST  ? rule->factor
                        : rule->action == RULE_BURY ? 1 / rule->factor
                                                    : 1;
    }
    item->cause = verdict->excluded ? DROP_FILTERED : DROP_NONE;
    verdict->rule_count = kept;
    verdict->rules = kept == 0 || kept == match->rule_count
                         ? match->rules
                         : arena_copy(env->arena, acting, kept * sizeof *acting);
    return kept == 0 ? STATUS_OK : stage_allocated(verdict->rules);
}

enum status verdicts_check(const struct stage_verdicts *verdicts,
                           const struct stage_env *env, uint32_t index,
                           struct checked_item *out_item)
{
    const struct stock_item *read = &verdicts->stock->current.items[index];
    const struct match_result *match = &verdicts->match->results[index];
    *out_item =
        (struct checked_item){.read = read,
                              .favours = match->favours,
                              .cause = ineligibility(verdicts->upsell, read, match),
                              .cap_room = UINT32_MAX,
                              .factor = 1};
    return out_item->cause == DROP_NONE && (match->rule_count > 0 || match->favours != 0)
               ? verdict_apply(verdicts, env, match, out_item)
               : STATUS_OK;
}

/* --- Reach ----------------------------------------------------------------------------- */

static bool item_matches(const struct checked_item *item, uint32_t booster)
{
    if (booster >= REACH_PREFERENCES) {
        return (item->favours >> (booster - REACH_PREFERENCES) & 1) != 0;
    }
    for (uint32_t i = 0; i < item->verdict.rule_count; i++) {
        if (item->verdict.rules[i] == booster) {
            return true;
        }
    }
    return false;
}

/* Counts item `index` as the booster's next match, unless an earlier variant of its product was. */
static double item_claim(struct stage_verdicts *self, uint32_t index, uint32_t booster)
{
    uint64_t product = self->items[index].product;
    for (uint32_t i = 0; product != 0 && i < index; i++) {
        if (self->items[i].product == product && item_matches(&self->items[i], booster)) {
            return HUGE_VAL;
        }
    }
    return reach_position(&self->reach, booster, self->reach.matches[booster]++);
}

/* The earliest position that the boosters of an eligible item give it. */
static double item_reach(struct stage_verdicts *self, const struct recommend_plan *plan,
                         uint32_t index)
{
    struct checked_item *item = &self->items[index];
    uint64_t product = products_term(plan, item->read->sku);
    double position = HUGE_VAL;
    if (products_excludes(self->products, plan, item->read->sku)) {
        return position;
    }
    item->product = plan->separate_variants ? 0 : product;
    for (uint32_t left = item->favours & self->preferences->boosts; left != 0;
         left &= left - 1) {
        uint32_t booster = REACH_PREFERENCES + (uint32_t)__builtin_ctz(left);
        position = fmin(position, item_claim(self, index, booster));
    }
    for (uint32_t i = 0; i < item->verdict.rule_count; i++) {
        uint32_t rule = item->verdict.rules[i];
        if (reach_has_rule(&self->targeting->rules->entries[rule])) {
            position = fmin(position, item_claim(self, index, rule));
        }
    }
    return position;
}

/* --- Order ----------------------------------------------------------------------------- */

/* On a tie the rule wins: the second item with a boost of 2 passes the first. */
static bool item_before(const struct checked_item *a, const struct checked_item *b)
{
    return a->position < b->position ||
           (a->position <= b->position && a->factor > b->factor);
}

/* Insertion sort: it is stable, and most items are in place. A batch has a few hundred. */
static void verdicts_sort(struct stage_verdicts *self, const struct recommend_plan *plan)
{
    double position = self->batch->selected;
    for (uint32_t i = 0; i < self->count; i++) {
        double reach = self->reach.matches != NULL && self->items[i].cause == DROP_NONE
                           ? item_reach(self, plan, i)
                           : HUGE_VAL;
        struct checked_item item = self->items[i];
        uint32_t at = i;
        if (item.cause == DROP_NONE) {
            item.position =
                (item.read->fetched ? reach : fmin(++position, reach)) / item.factor;
            item.position = stock_comes_last(plan, item.read) ? HUGE_VAL : item.position;
        } else {
            /* It is counted as dropped if it stood before a shown item. Given items go last. */
            item.position = plan->given_count > 0 ? HUGE_VAL : position + 1;
            item.factor = HUGE_VAL;
        }
        for (; at > 0 && item_before(&item, &self->items[at - 1]); at--) {
            self->items[at] = self->items[at - 1];
        }
        self->items[at] = item;
    }
}

/* Puts an alternate behind the sibling that a rule excluded, so that the response still names the rule. */
static enum status verdicts_keep_excluded(struct stage_verdicts *self,
                                          const struct stage_env *env)
{
    for (uint32_t i = self->count; i-- > 0;) {
        struct checked_item sibling;
        if (self->items[i].read->candidate.replaces == 0) {
            continue;
        }
        TRY(verdicts_check(self, env, self->stock->current.reference_count + i,
                           &sibling));
        if (sibling.verdict.excluded) {
            memmove(&self->items[i + 1], &self->items[i],
                    (self->count++ - i) * sizeof sibling);
            self->items[i] = sibling;
        }
    }
    return STATUS_OK;
}

/* The first eligible alternate takes the place of its dropped sibling. */
static enum status verdicts_check_all(struct stage_verdicts *self,
                                      const struct stage_env *env)
{
    const struct stock_batch *batch = &self->stock->current;
    TRY(STAGE_NEW(env, self->items, batch->count - batch->reference_count));
    self->count = 0;
    for (uint32_t i = batch->reference_count; i < batch->count; i++) {
        const uint32_t replaces = batch->items[i].candidate.replaces;
        struct checked_item *item = &self->items[self->count];
        ASSERT(replaces <= self->count);
        if (replaces == 0 || self->items[replaces - 1].cause != DROP_NONE) {
            TRY(verdicts_check(self, env, i, item));
            self->count += replaces == 0;
            if (replaces != 0 && item->cause == DROP_NONE) {
                self->items[replaces - 1] = *item;
            }
        }
    }
    return verdicts_keep_excluded(self, env);
}

static enum status verdicts_start(void *stage, struct stage_env *env)
{
    struct stage_verdicts *self = stage;

    self->reach = (struct reach){0};
    if (self->targeting->reorders && self->stock->batch_count == 1 &&
        reach_applies(env->plan)) {
        TRY(reach_init(&self->reach, self->targeting, env));
    }
    TRY(verdicts_check_all(self, env));
    self->alternates = (struct alternates){0};
    if (env->plan->by_product && self->batch->fetched_count == 0 && !env->late) {
        const bool in_order =
            !self->targeting->reorders && env->plan->diversity_group_items_max == 0;
        alternates_list(&self->stock->candidates->seeds->pooling->choice, self->items,
                        self->count,
                        in_order ? env->plan->count - self->batch->selected : UINT32_MAX,
                        &self->alternates);
    }
    if (self->alternates.count > 0) {
        return STATUS_OK;
    }
    if (self->targeting->steering != NULL) {
        self->steered =
            self->stock->batch_count > 1 ? self->steered : (struct steered){0};
        TRY(steer_batch(self->items, self->count,
                        env->plan->count - self->batch->selected, self->targeting, env,
                        &self->steered));
    }
    if (self->targeting->rules != NULL || self->targeting->reorders ||
        self->upsell->filter != NULL) {
        verdicts_sort(self, env->plan);
    }
    return STATUS_OK;
}

const struct stage_ops stage_verdicts_ops = {.start = verdicts_start};
