/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/pins.h"

/* Per item of the batch. Rules are tried in ascending order. */
struct pin_cursor {
    struct checked_item item; /* of a reference; `read` is NULL until it is checked */
    uint16_t next;            /* in the verdict's rules */
    bool tried;               /* it is pinned, or the answer has no room for it */
};

uint32_t pins_position(const struct stage_pins *pins,
                       const struct recommend_shown *pinned)
{
    return pinned->verdict.explored > 0
               ? pinned->verdict.explored
               : pins->targeting->rules->entries[pinned->verdict.rules[0]].position;
}

static bool position_taken(const struct stage_pins *self, uint32_t position)
{
    for (uint32_t i = 0; i < self->list.count; i++) {
        if (pins_position(self, &self->list.items[i]) == position) {
            return true;
        }
    }
    return false;
}

/* Pins the item if the rule matches it and the answer has room for it. */
static bool pin_try(struct stage_pins *self, const struct recommend_plan *plan,
                    uint32_t rule, const struct checked_item *item,
                    struct pin_cursor *cursor)
{
    const struct recommend_verdict *verdict = &item->verdict;
    while (cursor->next < verdict->rule_count && verdict->rules[cursor->next] < rule) {
        cursor->next++;
    }
    if (cursor->tried || cursor->next == verdict->rule_count ||
        verdict->rules[cursor->next] != rule) {
        return false;
    }
    cursor->tried = true;
    if (stock_comes_last(plan, item->read) ||
        shortlist_has(&self->list, item->read->sku_hash) ||
        (plan->given_count == 0 &&
         shortlist_check(&self->list, plan, self->products, item) != DROP_NONE)) {
        return false;
    }
    shortlist_add(&self->list, plan, item);
    self->list.items[self->list.count - 1].verdict = (struct recommend_verdict){
        .rules = &verdict->rules[cursor->next], .rule_count = 1, .pinned = true};
    return true;
}

/* A reference that is also a candidate keeps that candidate's score and reasons. */
static enum status reference_check(const struct stage_pins *self,
                                   const struct stage_env *env, uint32_t index,
                                   struct checked_item *out_item)
{
    TRY(verdicts_check(self->verdicts, env, index, out_item));
    struct stock_item *read = arena_copy(env->arena, out_item->read, sizeof *read);
    uint32_t queued;
    TRY(stage_allocated(read));
    const struct stage_pooling *pooling = self->candidates->seeds->pooling;
    bool known = hash_index_find(&self->candidates->index, read->sku_hash, &queued) ||
                 hash_index_find(&self->candidates->index,
                                 pooling_item(pooling, read->sku_hash), &queued);
    if (known) {
        read->candidate = candidate_as(self->candidates->queue[queued], read->sku_hash,
                                       pooling->choice.arena);
    } else {
        const struct recommend_ranked_item item = {.sku_hash = read->sku_hash};
        read->candidate.item = arena_copy(env->arena, &item, sizeof item);
    }
    if (self->verdicts->upsell->only_similar && (!known || read->candidate.fallback)) {
        out_item->cause = DROP_FILTERED;
    }
    out_item->read = read;
    return stage_allocated(read->candidate.item);
}

/* Tries the SKUs that the rule names, in the order of its condition. */
static enum status pin_named(struct stage_pins *self, const struct stage_env *env,
                             uint32_t index, struct pin_cursor *cursors)
{
    const struct rule *rule = &self->targeting->rules->entries[index];
    for (uint32_t i = 0; i < rule->sku_id_count; i++) {
        uint64_t sku_hash = hash64(rule->sku_ids[i], env->plan->map->hash_seed);
        const struct stock_item *read = stock_reference(self->stock, sku_hash);
        if (read == NULL || hash_list_has_sorted(self->exclusions->skus, sku_hash)) {
            continue;
        }
        uint32_t at = (uint32_t)(read - self->stock->first.items);
        if (cursors[at].item.read == NULL) {
            TRY(reference_check(self, env, at, &cursors[at].item));
        }
        if (pin_try(self, env->plan, index, &cursors[at].item, &cursors[at])) {
            break;
        }
    }
    return STATUS_OK;
}

/* Tries the candidates in the order of their rank. */
static void pin_best(struct stage_pins *self, const struct stage_env *env, uint32_t index,
                     struct pin_cursor *cursors)
{
    for (uint32_t i = 0; i < self->verdicts->count; i++) {
        if (pin_try(self, env->plan, index, &self->verdicts->items[i], &cursors[i])) {
            return;
        }
    }
}

/* Whether the item reaches this position without a slot. */
static bool slot_is_needless(const struct stage_pins *self, uint64_t sku_hash,
                             uint32_t position)
{
    for (uint32_t i = 0, at = self->list.count + 1;
         i < self->verdicts->count && at < position; i++) {
        if (self->verdicts->items[i].read->sku_hash == sku_hash) {
            return !self->verdicts->items[i].read->fetched;
        }
        at += self->verdicts->items[i].cause == DROP_NONE;
    }
    return false;
}

/* Another size of a seed, or of a candidate that sells, is no discovery. Exploring by product finds none. */
static bool slot_product_is_known(const struct stage_pins *self,
                                  const struct stage_env *env,
                                  const struct stock_item *read)
{
    const struct stock_batch *batch = &self->stock->first;
    const struct stage_seeds *seeds = self->exploration->seeds;
    if (env->plan->separate_variants || env->plan->by_product ||
        read->sku->product_id.size == 0) {
        return false;
    }
    for (const struct stock_item *other = batch->items;
         other < batch->items + batch->count; other++) {
        if (other->sku != NULL &&
            slice_equal(other->sku->product_id, read->sku->product_id) &&
            (exploration_buyers(env, other->sku_hash) >= EXPLORATION_BUYERS ||
             hash_list_has((struct hash_list){seeds->hashes, seeds->count},
                           other->sku_hash))) {
            return true;
        }
    }
    return false;
}

static enum status slot_try(struct stage_pins *self, const struct stage_env *env,
                            const struct recommend_ranked_item *candidate,
                            uint8_t position)
{
    const struct stock_item *read = stock_reference(self->stock, candidate->sku_hash);
    struct checked_item item;
    if (read == NULL || shortlist_has(&self->list, read->sku_hash) ||
        slot_is_needless(self, read->sku_hash, position)) {
        return STATUS_OK;
    }
    TRY(reference_check(self, env, (uint32_t)(read - self->stock->first.items), &item));
    if (item.factor >= 1 &&
        shortlist_check(&self->list, env->plan, self->products, &item) == DROP_NONE &&
        !slot_product_is_known(self, env, read)) {
        struct recommend_shown *shown = &self->list.items[self->list.count];
        shortlist_add(&self->list, env->plan, &item);
        shown->item = candidate;
        shown->fallback = false;
        shown->verdict = (struct recommend_verdict){.explored = position};
    }
    return STATUS_OK;
}

static enum status pins_fill_slots(struct stage_pins *self, const struct stage_env *env)
{
    const struct placement *placement = env->plan->placement;
    for (uint32_t slot = 0, next = 0; slot < placement->explored_count; slot++) {
        const uint8_t position = placement->explored[slot];
        while (next < self->exploration->count && position <= env->plan->count &&
               !position_taken(self, position)) {
            TRY(slot_try(self, env, &self->exploration->items[next++], position));
        }
    }
    return STATUS_OK;
}

static enum status pins_start(void *stage, struct stage_env *env)
{
    struct stage_pins *self = stage;
    const struct rules *rules = self->targeting->rules;
    const struct stock_batch *batch = &self->stock->first;
    if (!self->targeting->has_pins || self->stock->batch_count > 1) {
        return STATUS_OK;
    }
    struct pin_cursor *cursors = arena_zalloc(env->arena, batch->count * sizeof *cursors);
    TRY(stage_allocated(cursors));
    TRY(shortlist_init(&self->list, &(struct shortlist){0}, env));
    for (uint32_t i = 0;
         rules != NULL &&
         (i = rule_set_next(rules, &self->targeting->selected, i)) < rules->count;
         i++) {
        const struct rule *rule = &rules->entries[i];
        if (rule->action != RULE_PIN || position_taken(self, rule->position)) {
            continue;
        }
        if (rule->sku_id_count > 0 && env->plan->given_count == 0) {
            TRY(pin_named(self, env, i, cursors));
        } else {
            pin_best(self, env, i, cursors + batch->reference_count);
        }
    }
    return pins_fill_slots(self, env);
}

const struct stage_ops stage_pins_ops = {.start = pins_start};
