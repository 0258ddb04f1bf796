/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/shortfall.h"

#include <stdlib.h>

enum {
    PRIORITY_PREFERENCE = RULE_FACTOR_MAX + 1, /* that of a boost is its factor */
    PRIORITY_PIN = RULE_FACTOR_MAX + 2,
    /* Further pins for one position come last, so that they crowd nothing out. */
    PINS_PER_POSITION = 4,
};

/* NULL for a preference. */
static const struct rule *booster_rule(const struct stage_pins *pins, uint32_t booster)
{
    return booster < REACH_PREFERENCES ? &pins->targeting->rules->entries[booster] : NULL;
}

static bool pin_is_open(const struct stage_pins *pins, uint32_t index)
{
    const struct rule *rule = booster_rule(pins, index);
    for (uint32_t i = 0; i < pins->list.count; i++) {
        const struct recommend_shown *pinned = &pins->list.items[i];
        if (pinned->verdict.pinned && pins_position(pins, pinned) == rule->position &&
            pinned->verdict.rules[0] <= index) {
            return false;
        }
    }
    return rule->sku_id_count == 0;
}

/* Sets `last`: the position that an item must reach to get into the answer as it stands. */
static enum status shortfalls_measure(struct shortfalls *list,
                                      const struct stage_pins *pins,
                                      const struct stage_env *env)
{
    const struct stage_verdicts *verdicts = pins->verdicts;
    struct shortlist trial;
    list->last = verdicts->reach.places;
    if (verdicts->reach.matches == NULL) {
        return STATUS_OK;
    }
    TRY(shortlist_init(&trial, &(struct shortlist){0}, env));
    for (uint32_t i = 0; i < verdicts->count && trial.count < verdicts->reach.places;
         i++) {
        const struct checked_item *item = &verdicts->items[i];
        if (shortlist_check(&trial, env->plan, pins->products, item) == DROP_NONE) {
            shortlist_add(&trial, env->plan, item);
        }
        if (trial.count == verdicts->reach.places && item->position < list->last) {
            list->last = item->position;
        }
    }
    return STATUS_OK;
}

static uint32_t booster_missing(const struct stage_pins *pins, uint32_t booster,
                                double last)
{
    const struct reach *reach = &pins->verdicts->reach;
    const struct rule *rule = booster_rule(pins, booster);
    if (rule != NULL && !reach_has_rule(rule)) {
        return rule->action == RULE_PIN && pin_is_open(pins, booster);
    }
    double factor = rule != NULL ? rule->factor : PREFERENCE_FACTOR;
    uint32_t wanted = reach->matches[booster];
    while (wanted < reach->places &&
           reach_position(reach, booster, wanted) / factor <= last) {
        wanted++;
    }
    return wanted - reach->matches[booster];
}

static enum status shortfalls_add(struct shortfalls *list, struct shortfall shortfall,
                                  struct arena *arena)
{
    list->items =
        stage_grow(arena, list->items, list->count, &list->capacity, sizeof shortfall);
    TRY(stage_allocated(list->items));
    list->items[list->count++] = shortfall;
    list->boost_count += shortfall.priority < PRIORITY_PREFERENCE;
    return STATUS_OK;
}

static int shortfall_compare(const void *left, const void *right)
{
    const struct shortfall *a = left, *b = right;
    if (a->priority > b->priority || a->priority < b->priority) {
        return a->priority > b->priority ? -1 : 1;
    }
    return (a->booster > b->booster) - (a->booster < b->booster);
}

enum status shortfalls_list(struct shortfalls *list, const struct stage_pins *pins,
                            const struct stage_env *env)
{
    const struct stage_preferences *preferences = pins->targeting->preferences;
    const struct rules *rules = pins->targeting->rules;
    uint16_t rivals[RULE_POSITION_MAX + 1] = {0};
    TRY(shortfalls_measure(list, pins, env));
    double last = list->last;
    for (uint32_t i = 0;
         rules != NULL &&
         (i = rule_set_next(rules, &pins->targeting->selected, i)) < rules->count;
         i++) {
        const struct rule *rule = &rules->entries[i];
        struct shortfall each = {i, rule->items_text, rule->factor,
                                 .missing = booster_missing(pins, i, last)};
        each.reads_cover =
            each.missing > 0 &&
            (filter_measure(rule->items).facts >> FACT_STOCK_COVER & 1) != 0;
        if (each.missing > 0 && rule->action == RULE_PIN) {
            each.priority =
                rivals[rule->position]++ < PINS_PER_POSITION ? PRIORITY_PIN : 0;
        }
        TRY(each.missing > 0 ? shortfalls_add(list, each, env->arena) : STATUS_OK);
    }
    for (uint32_t left = preferences->boosts; left != 0; left &= left - 1) {
        uint32_t i = (uint32_t)__builtin_ctz(left);
        const struct shortfall each = {
            REACH_PREFERENCES + i, preferences->entries[i].items_text,
            PRIORITY_PREFERENCE,
            .missing = booster_missing(pins, REACH_PREFERENCES + i, last)};
        TRY(each.missing > 0 ? shortfalls_add(list, each, env->arena) : STATUS_OK);
    }
    if (list->count > 1) {
        qsort(list->items, list->count, sizeof *list->items, shortfall_compare);
    }
    return STATUS_OK;
}

enum status shortfalls_update(struct shortfalls *list, const struct stage_pins *pins,
                              const struct stage_env *env)
{
    TRY(shortfalls_measure(list, pins, env));
    for (uint32_t i = 0; i < list->count; i++) {
        list->items[i].missing =
            booster_missing(pins, list->items[i].booster, list->last);
    }
    return STATUS_OK;
}
