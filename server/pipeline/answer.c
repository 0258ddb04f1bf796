/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/answer.h"

#include <string.h>

#include "shard/recommend/blend.h"

/* --- Order and scores ------------------------------------------------------------------ */

/* A deferred variant scores no higher than the item before it. */
static enum status answer_fill(const struct stage_answer *self,
                               const struct stage_env *env, struct shortlist *list)
{
    uint32_t first = list->count;
    selection_fill(self->selection, env->plan, list);
    for (uint32_t i = first; i < list->count; i++) {
        struct recommend_shown *shown = &list->items[i];
        struct recommend_ranked_item *item =
            arena_copy(env->arena, shown->item, sizeof *item);
        TRY(stage_allocated(item));
        item->score = item->score < shown[-1].score ? item->score : shown[-1].score;
        shown->item = item;
        shown->score = item->score;
    }
    return STATUS_OK;
}

/* False only for given items. */
static bool shown_offered(const struct recommend_shown *shown)
{
    return shown->sellable && !shown->verdict.excluded;
}

/* Merges the pins, which come first, into the other items by their positions. An answer may end
 * before a pin's position, or go on with items that are not offered; the pin then moves up. */
static enum status answer_place_pins(const struct stage_pins *pins,
                                     struct shortlist *list, struct arena *arena)
{
    uint32_t pin = 0, other = pins->list.count;
    struct recommend_shown *old =
        arena_copy(arena, list->items, list->count * sizeof *old);
    TRY(stage_allocated(old));
    for (uint32_t i = 1; i < pins->list.count; i++) {
        struct recommend_shown shown = old[i];
        uint32_t at = i;
        for (; at > 0 && pins_position(pins, &shown) < pins_position(pins, &old[at - 1]);
             at--) {
            old[at] = old[at - 1];
        }
        old[at] = shown;
    }
    for (uint32_t i = 0; i < list->count; i++) {
        bool others = other < list->count && shown_offered(&old[other]);
        bool pinned = pin < pins->list.count &&
                      (!others || pins_position(pins, &old[pin]) <= i + 1);
        list->items[i] = old[pinned ? pin++ : other++];
    }
    return STATUS_OK;
}

/* Scores stay in descending order: reordered items trade them along with their positions. */
static void answer_sort_scores(struct shortlist *list)
{
    for (uint32_t i = 0; i < list->count && shown_offered(&list->items[i]); i++) {
        double score = list->items[i].score;
        uint32_t at = i;
        for (; at > 0 && list->items[at - 1].score < score; at--) {
            list->items[at].score = list->items[at - 1].score;
        }
        list->items[at].score = score;
    }
}

/* A holdout gets its given items unranked, in the request's order: first the offered ones. */
static enum status answer_unrank(const struct stage_answer *self,
                                 const struct stage_env *env, struct shortlist *list)
{
    uint32_t given = env->plan->given_count, count = 0;
    struct recommend_shown *parts =
        arena_zalloc(env->arena, 2 * (size_t)given * sizeof *parts);
    struct recommend_ranked_item *items = arena_zalloc(env->arena, given * sizeof *items);
    if (parts == NULL || items == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (uint32_t i = 0; i < list->count; i++) {
        struct recommend_shown shown = list->items[i];
        uint32_t index = 0;
        (void)hash_index_find(&self->candidates->given, shown.item->sku_hash, &index);
        items[index].sku_hash = shown.item->sku_hash;
        shown.item = &items[index];
        shown.score = 0;
        parts[(shown_offered(&shown) ? 0 : given) + index] = shown;
    }
    for (uint32_t i = 0; i < 2 * given; i++) {
        if (parts[i].item != NULL) {
            list->items[count++] = parts[i];
        }
    }
    return STATUS_OK;
}

/* --- Explanation ----------------------------------------------------------------------- */

/* Whether evidence for the reason may lie in actions that are too old to be kept. */
static bool reason_left_out(const struct degree_table *table, uint64_t sku_hash,
                            const struct recommend_reason *reason)
{
    uint64_t place = HISTORIES_PLACE_LEFT_OUT_ANY;
    if (reason->kind == RECOMMEND_REASON_ALSO_BOUGHT ||
        reason->kind == RECOMMEND_REASON_THEN_BOUGHT) {
        place = HISTORIES_PLACE_LEFT_OUT;
    } else if (reason->kind != RECOMMEND_REASON_NEIGHBOURS &&
               (reason->kind != RECOMMEND_REASON_POPULAR ||
                reason->evidence_count == 0)) {
        return false;
    }
    return degree_table_items_at(table, place, sku_hash) > 0 ||
           degree_table_items_at(table, place, reason->related_sku_hash) > 0 ||
           degree_table_items_at(table, place, 0) > 0;
}

static void answer_mark_left_out(struct shortlist *list,
                                 const struct stage_pooling *pooling,
                                 const struct degree_table *table)
{
    if (list->count == 0 ||
        degree_table_stamp(table, HISTORIES_PLACE_LEFT_OUT_ANY) == 0) {
        return; /* nothing was ever discarded, as in most shops */
    }
    for (uint32_t i = 0; i < list->count; i++) {
        const struct recommend_ranked_item *item = list->items[i].item;
        for (uint32_t r = 0; r < item->reason_count; r++) {
            list->items[i].left_out |=
                (uint32_t)reason_left_out(table, pooling_item(pooling, item->sku_hash),
                                          &item->reasons[r])
                << r;
        }
    }
}

static enum status answer_build_reasons(struct shortlist *list,
                                        const struct stage_env *env)
{
    for (uint32_t i = 0; i < list->count; i++) {
        struct recommend_ranked_item *item = NULL;
        if (list->items[i].item->unexplained != NULL) {
            TRY(STAGE_NEW(env, item, 1));
            recommend_item_copy(item, list->items[i].item);
            blend_explain(item);
            list->items[i].item = item;
        }
    }
    return STATUS_OK;
}

static enum status answer_list_seeds(struct stage_answer *self,
                                     const struct stage_env *env)
{
    const struct stage_seeds *seeds = self->seeds;
    const struct placement *placement = env->plan->placement;
    bool clicks = false;
    for (uint32_t i = 0; i < placement->source_count; i++) {
        clicks |= placement->sources[i].source == RECOMMEND_SOURCE_NEIGHBOURS &&
                  self->candidates->sources.reports[i].asked;
    }
    TRY(STAGE_NEW(env, self->found_from, seeds->count + seeds->click_count));
    for (uint32_t i = 0; i < seeds->count; i++) {
        self->found_from[self->found_from_count++] =
            (struct recommend_seed){seeds->hashes[i], seeds->origins[i]};
    }
    for (uint32_t i = clicks ? seeds->click_count : 0; i-- > 0;) {
        const struct hash_list newer = {&seeds->clicks[i + 1],
                                        seeds->click_count - i - 1};
        if (!hash_list_has((struct hash_list){seeds->hashes, seeds->count},
                           seeds->clicks[i]) &&
            !hash_list_has(newer, seeds->clicks[i])) {
            self->found_from[self->found_from_count++] =
                (struct recommend_seed){seeds->clicks[i], seeds->click_origin};
        }
    }
    return STATUS_OK;
}

static void answer_count_dropped(struct stage_answer *self, bool given)
{
    memcpy(self->dropped, self->selection->dropped, sizeof self->dropped);
    self->dropped[DROP_NOT_SELLABLE] += self->eligible->early.not_sellable;
    self->dropped[DROP_FILTERED] += self->eligible->early.filtered;
    self->dropped[DROP_EXCLUDED] +=
        given ? 0 : self->exclusions->skus.count - self->selection->released;
}

/* --- The stage ------------------------------------------------------------------------- */

static enum status answer_start(void *stage, struct stage_env *env)
{
    struct stage_answer *self = stage;
    bool given = env->plan->given_count > 0, holdout = self->enrollment->trial.holdout;
    struct shortlist list;
    self->personal = self->targeting->personal || (env->plan->by_product &&
                                                   self->seeds->pooling->choice.personal)
                         ? RECOMMEND_PERSONAL_USED
                         : self->history->personal;
    answer_count_dropped(self, given);
    if (holdout && !given) {
        return STATUS_OK;
    }
    TRY(answer_list_seeds(self, env));
    TRY(shortlist_init(&list, &self->selection->list, env));
    TRY(answer_fill(self, env, &list));
    TRY(answer_build_reasons(&list, env));
    answer_mark_left_out(&list, self->seeds->pooling,
                         env->tables->degrees[RECOMMEND_DEGREES_CUSTOMERS]);
    if (self->pins->list.count > 0) {
        TRY(answer_place_pins(self->pins, &list, env->arena));
        TRY(answer_build_reasons(&list, env));
    }
    if (self->targeting->reorders || self->targeting->has_pins) {
        answer_sort_scores(&list);
    }
    if (holdout) {
        TRY(answer_unrank(self, env, &list));
    }
    uint32_t first = stage_min(
        env->plan->listing.offset - self->candidates->listing->skipped, list.count);
    self->items = list.items + first;
    self->count =
        given ? list.count : stage_min(list.count - first, plan_page_size(env->plan));
    return STATUS_OK;
}

const struct stage_ops stage_answer_ops = {.start = answer_start};
