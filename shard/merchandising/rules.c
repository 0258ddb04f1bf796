/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/merchandising/rules.h"

#include "proto/souk/v1/merchandising.pb-c.h"
#include "shard/merchandising/compiler.h"
#include "shard/merchandising/condition_index.h"
#include "shard/merchandising/placements.h"

enum {
    DAY_S = 24 * 60 * 60,
};

static enum status rule_factor(struct compiler *compiler, enum rule_action action,
                               double factor, struct rule *rule)
{
    rule->action = action;
    rule->factor = factor;
    return factor > 1 && factor <= RULE_FACTOR_MAX
               ? STATUS_OK
               : compiler_fail(compiler, action == RULE_BOOST ? "boost" : "bury",
                               "must be above 1 and at most %d", RULE_FACTOR_MAX);
}

static enum status rule_pin(struct compiler *compiler, uint32_t position,
                            struct rule *rule)
{
    struct filter_text texts[FILTER_BYTES_MAX / 8];
    uint32_t count = filter_required_texts(rule->items, FILTER_TEXT_SKU_ID, texts,
                                           sizeof texts / sizeof texts[0]);
    if (position < 1 || position > RULE_POSITION_MAX) {
        return compiler_fail(compiler, "pin", "must be a position from 1 to %d",
                             RULE_POSITION_MAX);
    }
    if (count > RULE_NAMED_SKUS_MAX) {
        return compiler_fail(compiler, "items", "a pin may name at most %d SKUs",
                             RULE_NAMED_SKUS_MAX);
    }
    struct slice *ids = arena_alloc(compiler->arena, (count + 1) * sizeof *ids);
    for (uint32_t i = 0; i < count; i++) {
        ids[i] = texts[i].text;
    }
    rule->action = RULE_PIN;
    rule->position = position;
    rule->sku_ids = ids;
    rule->sku_id_count = count;
    return STATUS_OK;
}

static enum status rule_cap(struct compiler *compiler, const Souk__V1__FrequencyCap *cap,
                            struct rule *rule)
{
    const Google__Protobuf__Duration *window = cap->window;
    if (cap->impressions < 1 || cap->impressions > RULE_IMPRESSIONS_MAX) {
        return compiler_fail(compiler, "cap.impressions", "must be from 1 to %d",
                             RULE_IMPRESSIONS_MAX);
    }
    if (window == NULL || window->seconds < 1 || window->nanos < 0 ||
        window->seconds > (int64_t)RULE_WINDOW_DAYS_MAX * DAY_S) {
        return compiler_fail(compiler, "cap.window", "must be from 1 second to %d days",
                             RULE_WINDOW_DAYS_MAX);
    }
    rule->action = RULE_CAP;
    rule->impressions = cap->impressions;
    rule->window_ms = window->seconds * 1000 + window->nanos / 1000000;
    return STATUS_OK;
}

static enum status rule_action(struct compiler *compiler, const Souk__V1__Rule *spec,
                               struct rule *rule)
{
    switch (spec->action_case) {
    case SOUK__V1__RULE__ACTION_BOOST:
        return rule_factor(compiler, RULE_BOOST, spec->boost, rule);
    case SOUK__V1__RULE__ACTION_BURY:
        return rule_factor(compiler, RULE_BURY, spec->bury, rule);
    case SOUK__V1__RULE__ACTION_PIN:
        return rule_pin(compiler, spec->pin, rule);
    case SOUK__V1__RULE__ACTION_EXCLUDE:
        rule->action = RULE_EXCLUDE;
        return spec->exclude ? STATUS_OK
                             : compiler_fail(compiler, "exclude", "must be true");
    case SOUK__V1__RULE__ACTION_CAP:
        return rule_cap(compiler, spec->cap, rule);
    case SOUK__V1__RULE__ACTION__NOT_SET:
        break;
    }
    return compiler_fail(compiler, "", "needs one of boost, bury, pin, exclude and cap");
}

static enum status rule_compile(struct compiler *compiler, const Souk__V1__Rule *spec,
                                struct rule *out)
{
    const struct targeting_spec targeting = {spec->segments, spec->n_segments, spec->when,
                                             spec->schedule, .reads_query = true};
    out->name = slice_from_string(spec->name);
    out->items_text = slice_from_string(spec->items);
    TRY(compiler_targeting(compiler, &targeting, &out->targeting));
    TRY(compiler_condition(compiler, "items", spec->items,
                           CONDITION_ITEM | CONDITION_DEMAND, &out->items));
    TRY(rule_action(compiler, spec, out));
    return out->items != NULL || out->action == RULE_CAP
               ? STATUS_OK
               : compiler_fail(compiler, "items", "is required, as in 'brand = acme'");
}

static enum status rule_place(struct compiler *compiler, uint32_t rule,
                              struct rule_set *of_placement, struct rule_set *of_all)
{
    const Souk__V1__Rule *spec = compiler->spec->rules[rule];
    if (spec->n_placements == 0) {
        rule_set_add(of_all, rule);
        for (uint32_t i = 0; i < compiler->document->placements->count; i++) {
            rule_set_add(&of_placement[i], rule);
        }
    }
    for (size_t i = 0; i < spec->n_placements; i++) {
        const struct named_placement *placement =
            merchandising_placement(compiler->document, spec->placements[i]);
        if (placement == NULL) {
            return compiler_fail(compiler, compiler_element(compiler, "placements", i),
                                 "there is no placement '%.64s'", spec->placements[i]);
        }
        if (placement->slot != NULL) {
            return compiler_fail(
                compiler, compiler_element(compiler, "placements", i),
                "'%s' is a content slot; give its content a condition instead",
                spec->placements[i]);
        }
        rule_set_add(&of_placement[placement->index], rule);
    }
    return STATUS_OK;
}

static const struct condition_index *rules_index(const struct rule *rules, uint32_t count,
                                                 struct arena *arena)
{
    _Static_assert((int)RULE_WORDS_MAX == CONDITION_INDEX_WORDS,
                   "the index fills a rule_set");
    uint64_t tests = 0;
    for (uint32_t i = 0; i < count; i++) {
        tests += filter_measure(rules[i].items).tests;
    }
    struct condition_index *index = condition_index_new(tests, arena);
    for (uint32_t i = 0; i < count; i++) {
        condition_index_add(index, i, rules[i].items, arena);
    }
    return index;
}

enum status rules_compile(struct compiler *compiler)
{
    const Souk__V1__MerchandisingSpec *spec = compiler->spec;
    if (spec->n_rules == 0) {
        return STATUS_OK;
    }
    TRY(compiler_section(compiler, "rules", spec->rules, spec->n_rules, RULES_MAX));
    struct rules *rules = arena_zalloc(compiler->arena, sizeof *rules);
    struct rule *entries = arena_zalloc(compiler->arena, spec->n_rules * sizeof *entries);
    struct rule_set *of_placement = arena_zalloc(
        compiler->arena, compiler->document->placements->count * sizeof *of_placement);
    for (uint32_t i = 0; i < spec->n_rules; i++) {
        compiler_at(compiler, "rules", i);
        TRY(rule_place(compiler, i, of_placement, &rules->of_all_placements));
        TRY(rule_compile(compiler, spec->rules[i], &entries[i]));
        if (filter_measure(entries[i].items).facts == 0) {
            rule_set_add(&rules->without_stock, i);
        }
        if (entries[i].window_ms > rules->cap_window_ms) {
            rules->cap_window_ms = entries[i].window_ms;
        }
    }
    rules->entries = entries;
    rules->count = (uint32_t)spec->n_rules;
    rules->of_placement = of_placement;
    rules->index = rules_index(entries, rules->count, compiler->arena);
    compiler->document->rules = rules;
    return STATUS_OK;
}

const struct rule_set *rules_of_placement(const struct merchandising *document,
                                          const char *placement)
{
    const struct named_placement *found = merchandising_placement(document, placement);
    return found != NULL ? &document->rules->of_placement[found->index]
                         : &document->rules->of_all_placements;
}

uint32_t rules_match(const struct rules *rules, const struct rule_set *set,
                     const struct visit *visit, const struct inventory_sku *sku,
                     uint16_t *out_rules)
{
    struct rule_set possible;
    uint32_t count = 0;
    condition_index_find(rules->index, sku, possible.words);
    for (uint32_t first = 0; first < rules->count; first += 64) {
        for (uint64_t left = possible.words[first / 64] & set->words[first / 64];
             left != 0; left &= left - 1) {
            uint32_t rule = first + (uint32_t)__builtin_ctzll(left);
            if (condition_match(rules->entries[rule].items, visit, sku)) {
                out_rules[count++] = (uint16_t)rule;
            }
        }
    }
    return count;
}
