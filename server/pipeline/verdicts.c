/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/verdicts.h"

#include <math.h>

#include "shard/customer/impressions.h"

#define PREFER_FACTOR 2.0

static uint32_t impressions_since(struct impression_list all, uint64_t sku_hash,
                                  int64_t after_ms)
{
    uint32_t low = 0, high = all.count, count = 0;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (all.items[middle].sku_hash < sku_hash) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    for (; low < all.count && all.items[low].sku_hash == sku_hash; low++) {
        count += all.items[low].at_ms > after_ms;
    }
    return count;
}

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
    return match->passes && !upsell->impossible && filter_match(upsell->filter, item->sku)
               ? DROP_NONE
               : DROP_FILTERED;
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
        item->factor *= PREFER_FACTOR;
    }
    for (uint32_t i = 0; i < match->rule_count && !verdict->excluded; i++) {
        const struct rule *rule = &self->targeting->rules->entries[match->rules[i]];
        verdict->excluded =
            rule->action == RULE_EXCLUDE ||
            (rule->action == RULE_CAP &&
             impressions_since(self->history->impressions, item->read->sku_hash,
                               env->wall_ms - rule->window_ms) >= rule->impressions);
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
                              .factor = 1};
    return out_item->cause == DROP_NONE && (match->rule_count > 0 || match->favours != 0)
               ? verdict_apply(verdicts, env, match, out_item)
               : STATUS_OK;
}

/* On a tie the rule wins: the second item with a boost of 2 passes the first. */
static bool item_before(const struct checked_item *a, const struct checked_item *b)
{
    return a->position < b->position ||
           (a->position <= b->position && a->factor > b->factor);
}

/* Insertion sort: it is stable, and most items are in place. A batch has at most 500. */
static void verdicts_sort(struct stage_verdicts *self, bool given)
{
    double position = self->batch->selected;
    for (uint32_t i = 0; i < self->count; i++) {
        struct checked_item item = self->items[i];
        uint32_t at = i;
        if (item.cause == DROP_NONE) {
            item.position = ++position / item.factor;
        } else {
            /* It is counted as dropped if it stood before a shown item. Given items go last. */
            item.position = given ? HUGE_VAL : position + 1;
            item.factor = HUGE_VAL;
        }
        for (; at > 0 && item_before(&item, &self->items[at - 1]); at--) {
            self->items[at] = self->items[at - 1];
        }
        self->items[at] = item;
    }
}

static enum status verdicts_start(void *stage, struct stage_env *env)
{
    struct stage_verdicts *self = stage;
    self->count = self->batch->count;
    TRY(STAGE_NEW(env, self->items, self->count));
    for (uint32_t i = 0; i < self->count; i++) {
        TRY(verdicts_check(self, env, self->stock->current.reference_count + i,
                           &self->items[i]));
    }
    if (self->targeting->rules != NULL || self->targeting->reorders ||
        self->upsell->filter != NULL) {
        verdicts_sort(self, env->plan->given_count > 0);
    }
    return STATUS_OK;
}

const struct stage_ops stage_verdicts_ops = {.start = verdicts_start};
