/* SPDX-License-Identifier: Apache-2.0 */
#include <math.h>
#include <stdlib.h>

#include "server/coordinator/recommend_flow_private.h"
#include "shard/merchandising/document.h"

#define PREFER_FACTOR 2.0

/* --- Selecting ------------------------------------------------------------------------- */

static bool rule_fits(const struct recommend_flow *flow, const struct rule *rule)
{
    const struct recommend_plan *plan = &flow->plan;
    if (plan->only_exclusions) {
        return rule->action == RULE_EXCLUDE;
    }
    if (rule->action == RULE_PIN) {
        return rule->position <= plan->count;
    }
    return rule->action != RULE_CAP ||
           (flow->context_heard && flow->rules.impression_count > 0);
}

void recommend_rules_begin(struct recommend_flow *flow)
{
    const struct merchandising *document = flow->plan.merchandising;
    struct recommend_rules *state = &flow->rules;
    state->request_filter = flow->plan.filter_text;
    if (document == NULL || document->rules == NULL) {
        return;
    }
    const struct rules *rules = document->rules;
    const struct rule_set *set = rules_of_placement(document, flow->plan.placement->name);
    for (uint32_t i = 0; (i = rule_set_next(rules, set, i)) < rules->count; i++) {
        const struct rule *rule = &rules->entries[i];
        if (!rule_fits(flow, rule) ||
            !targeting_matches(&rule->targeting, &flow->visit)) {
            continue;
        }
        rule_set_add(&state->selected, i);
        state->rules = rules;
        state->has_pins |= rule->action == RULE_PIN;
        state->reorders |= rule->action == RULE_BOOST || rule->action == RULE_BURY ||
                           (rule->action == RULE_PIN && rule->sku_id_count == 0);
        if (rule->targeting.personal || rule->action == RULE_CAP) {
            flow->personal = RECOMMEND_PERSONAL_USED;
        }
    }
}

/* --- Verdicts -------------------------------------------------------------------------- */

static bool rule_drops(const struct recommend_flow *flow, const struct rule *rule,
                       uint64_t sku_hash)
{
    return rule->action == RULE_EXCLUDE ||
           (rule->action == RULE_CAP &&
            recommend_impressions(flow, sku_hash, flow->wall_ms - rule->window_ms) >=
                rule->impressions);
}

/* Sets the verdict of an eligible candidate, and multiplies `factor` by its boosts. Pins that
 * match are left in the verdict. False past the arena's limit. */
static bool verdict_make(struct recommend_flow *flow,
                         struct recommend_candidate *candidate, double *factor)
{
    const struct recommend_rules *state = &flow->rules;
    struct recommend_verdict *verdict = &candidate->verdict;
    const uint16_t *matches = candidate->match.rules;
    uint32_t count = candidate->match.rule_count;
    uint16_t acting[RULES_MAX], kept = 0;
    for (uint32_t left = candidate->match.favours & state->preferred; left != 0;
         left &= left - 1) {
        *factor *= PREFER_FACTOR;
    }
    for (uint32_t i = 0; i < count && !verdict->excluded; i++) {
        const struct rule *rule = &state->rules->entries[matches[i]];
        verdict->excluded = rule_drops(flow, rule, candidate->sku_hash);
        kept = verdict->excluded ? 0 : kept;
        if (verdict->excluded || rule->action != RULE_CAP) {
            acting[kept++] = matches[i];
        }
        *factor *= rule->action == RULE_BOOST  ? rule->factor
                   : rule->action == RULE_BURY ? 1 / rule->factor
                                               : 1;
    }
    verdict->rule_count = kept;
    verdict->rules = kept == 0 || kept == count
                         ? matches
                         : arena_copy(flow->arena, acting, kept * sizeof *acting);
    return kept == 0 || verdict->rules != NULL;
}

void recommend_rules_note_dropped(struct recommend_flow *flow,
                                  const struct recommend_verdict *verdict)
{
    struct recommend_rules *state = &flow->rules;
    state->dropped_by_new |= state->dropped[verdict->rules[0]]++ == 0;
}

/* --- Reordering ------------------------------------------------------------------------ */

struct order_key {
    double position;
    double factor;
    uint32_t place;
};

/* On a tie the rule has its way: the 2nd with a boost of 2 passes the 1st. */
static bool key_before(const struct order_key *a, const struct order_key *b)
{
    return a->position < b->position ||
           (a->position <= b->position && a->factor > b->factor);
}

/* Insertion sort: stable, and most keys are in place. A round has at most 500 candidates. */
static void keys_sort(struct order_key *keys, uint32_t count)
{
    for (uint32_t i = 1; i < count; i++) {
        struct order_key key = keys[i];
        uint32_t at = i;
        for (; at > 0 && key_before(&key, &keys[at - 1]); at--) {
            keys[at] = keys[at - 1];
        }
        keys[at] = key;
    }
}

static bool candidates_permute(struct recommend_flow *flow, uint32_t first,
                               const struct order_key *keys, uint32_t count)
{
    const struct recommend_candidate *old =
        arena_copy(flow->arena, &flow->candidates[first], count * sizeof *old);
    for (uint32_t i = 0; old != NULL && i < count; i++) {
        if (keys[i].place != i) {
            flow->candidates[first + i] = old[keys[i].place];
            recommend_hashes_set(&flow->known, old[keys[i].place].sku_hash, first + i);
        }
    }
    return old != NULL;
}

/* Makes the verdicts of candidates [first, first + count), and sorts them. */
static bool candidates_reorder(struct recommend_flow *flow, uint32_t first,
                               uint32_t count)
{
    struct order_key *keys = arena_alloc(flow->arena, (count + 1) * sizeof *keys);
    double position = flow->shown_count;
    bool moved = false;
    for (uint32_t i = 0; keys != NULL && i < count; i++) {
        struct recommend_candidate *candidate = &flow->candidates[first + i];
        bool eligible = recommend_candidate_eligible(flow, candidate);
        double factor = 1;
        if (eligible && !verdict_make(flow, candidate, &factor)) {
            return false;
        }
        if (eligible && !candidate->verdict.excluded) {
            keys[i] = (struct order_key){++position / factor, factor, i};
        } else {
            /* It is dropped, and counted as such if it stood before a shown one. Given items
             * are not dropped, but go last. */
            keys[i] = (struct order_key){
                flow->plan.given_count > 0 ? HUGE_VAL : position + 1, HUGE_VAL, i};
        }
        moved = moved || (i > 0 && key_before(&keys[i], &keys[i - 1]));
    }
    if (!moved) {
        return keys != NULL;
    }
    keys_sort(keys, count);
    return candidates_permute(flow, first, keys, count);
}

/* --- Pins ------------------------------------------------------------------------------ */

static uint64_t pin_hash(const struct recommend_flow *flow, struct slice sku_id)
{
    return hash64(sku_id, flow->plan.map->hash_seed);
}

bool recommend_pins_name(struct recommend_flow *flow)
{
    const struct recommend_rules *state = &flow->rules;
    uint32_t end = flow->name_count + RECOMMEND_NAMED_SKUS_MAX;
    if (!state->has_pins || flow->plan.given_count > 0) {
        return true;
    }
    for (uint32_t i = 0;
         (i = rule_set_next(state->rules, &state->selected, i)) < state->rules->count;
         i++) {
        const struct rule *rule = &state->rules->entries[i];
        for (uint32_t n = 0; n < rule->sku_id_count && flow->name_count < end; n++) {
            if (!recommend_name_add(flow, pin_hash(flow, rule->sku_ids[n]))) {
                return false;
            }
        }
    }
    return true;
}

bool recommend_is_pinned(const struct recommend_flow *flow, uint64_t sku_hash)
{
    for (uint32_t i = 0; i < flow->rules.pinned_count; i++) {
        if (flow->shown[i].item->sku_hash == sku_hash) {
            return true;
        }
    }
    return false;
}

static uint32_t pin_position(const struct recommend_flow *flow,
                             const struct recommend_shown *shown)
{
    return flow->rules.rules->entries[shown->verdict.rules[0]].position;
}

static bool pin_position_taken(const struct recommend_flow *flow, uint32_t position)
{
    for (uint32_t i = 0; i < flow->rules.pinned_count; i++) {
        if (pin_position(flow, &flow->shown[i]) == position) {
            return true;
        }
    }
    return false;
}

/* Shows the candidate if the rule matches it and the answer has room for it. Rules are tried in
 * ascending order. */
static bool pin_try(struct recommend_flow *flow, uint32_t rule,
                    struct recommend_candidate *candidate)
{
    struct recommend_verdict *verdict = &candidate->verdict;
    while (verdict->pin_next < verdict->rule_count &&
           verdict->rules[verdict->pin_next] < rule) {
        verdict->pin_next++;
    }
    if (candidate->unpinnable || verdict->pin_next == verdict->rule_count ||
        verdict->rules[verdict->pin_next] != rule) {
        return false;
    }
    struct recommend_candidate pinned = *candidate;
    pinned.verdict = (struct recommend_verdict){
        .rules = &verdict->rules[verdict->pin_next], .rule_count = 1, .pinned = true};
    bool shown = !recommend_is_pinned(flow, pinned.sku_hash) &&
                 recommend_candidate_pin(flow, &pinned);
    candidate->unpinnable = true;
    flow->rules.pinned_count += shown;
    return shown;
}

/* The name of a SKU that a pin names, as a candidate; NULL unless it is eligible. False past the
 * arena's limit. */
static bool pin_named(struct recommend_flow *flow, uint64_t sku_hash,
                      struct recommend_candidate **out)
{
    uint32_t place = 0;
    double factor = 1;
    while (place < flow->name_count && flow->candidates[place].sku_hash != sku_hash) {
        place++;
    }
    struct recommend_candidate *name =
        place < flow->name_count ? &flow->candidates[place] : NULL;
    *out = name != NULL && recommend_candidate_eligible(flow, name) &&
                   !recommend_hashes_has(flow->excluded, flow->excluded_count, sku_hash)
               ? name
               : NULL;
    if (*out == NULL || name->item != NULL) {
        return true;
    }
    if (recommend_hashes_find(&flow->known, sku_hash, &place)) {
        name->item = flow->candidates[place].item;
        name->fallback = flow->candidates[place].fallback;
    } else {
        const struct recommend_ranked_item item = {.sku_hash = sku_hash};
        name->item = arena_copy(flow->arena, &item, sizeof item);
    }
    return name->item != NULL && verdict_make(flow, name, &factor);
}

/* Named SKUs come in the order of the condition, other matches in the order of their rank. */
static bool pin_apply(struct recommend_flow *flow, uint32_t index)
{
    const struct rule *rule = &flow->rules.rules->entries[index];
    bool named = rule->sku_id_count > 0 && flow->plan.given_count == 0;
    bool done = pin_position_taken(flow, rule->position);
    for (uint32_t i = 0; named && !done && i < rule->sku_id_count; i++) {
        struct recommend_candidate *candidate;
        if (!pin_named(flow, pin_hash(flow, rule->sku_ids[i]), &candidate)) {
            return false;
        }
        done = candidate != NULL && pin_try(flow, index, candidate);
    }
    for (uint32_t i = flow->name_count; !named && !done && i < flow->candidate_next;
         i++) {
        done = pin_try(flow, index, &flow->candidates[i]);
    }
    return true;
}

static bool pins_apply(struct recommend_flow *flow)
{
    const struct recommend_rules *state = &flow->rules;
    for (uint32_t i = 0;
         (i = rule_set_next(state->rules, &state->selected, i)) < state->rules->count;
         i++) {
        if (state->rules->entries[i].action == RULE_PIN && !pin_apply(flow, i)) {
            return false;
        }
    }
    return true;
}

/* --- The flow's steps ------------------------------------------------------------------ */

bool recommend_rules_apply(struct recommend_flow *flow)
{
    struct recommend_rules *state = &flow->rules;
    bool first_round = state->applied == 0;
    uint32_t first = first_round ? flow->name_count : state->applied;
    if (flow->candidate_next <= state->applied) {
        return true;
    }
    state->applied = flow->candidate_next;
    if (first_round && !recommend_upgrade_make(flow)) {
        return false;
    }
    if (first_round && state->rules != NULL) {
        state->dropped =
            arena_zalloc(flow->arena, state->rules->count * sizeof(uint32_t));
        if (state->dropped == NULL) {
            return false;
        }
    }
    if (state->rules == NULL && !state->reorders && state->upgrade == NULL) {
        return true;
    }
    return candidates_reorder(flow, first, flow->candidate_next - first) &&
           (!first_round || !state->has_pins || pins_apply(flow));
}

/* Merges the pins, which stand first, into the other items by their positions. */
static bool pins_place(struct recommend_flow *flow)
{
    uint32_t pins = flow->rules.pinned_count, pin = 0, other = pins;
    struct recommend_shown *old =
        arena_copy(flow->arena, flow->shown, flow->shown_count * sizeof *old);
    for (uint32_t i = 1; old != NULL && i < pins; i++) {
        for (uint32_t at = i;
             at > 0 && pin_position(flow, &old[at]) < pin_position(flow, &old[at - 1]);
             at--) {
            struct recommend_shown later = old[at - 1];
            old[at - 1] = old[at];
            old[at] = later;
        }
    }
    for (uint32_t i = 0; old != NULL && i < flow->shown_count; i++) {
        /* An answer may end before a pin's position, or go on with what cannot be sold. */
        bool others = other < flow->shown_count && old[other].sellable &&
                      !old[other].verdict.excluded;
        bool pinned = pin < pins && (!others || pin_position(flow, &old[pin]) <= i + 1);
        flow->shown[i] = old[pinned ? pin++ : other++];
    }
    flow->rules.pinned_count = 0;
    return old != NULL;
}

bool recommend_rules_close(struct recommend_flow *flow)
{
    const struct recommend_rules *state = &flow->rules;
    if (state->pinned_count > 0 && !pins_place(flow)) {
        return false;
    }
    uint32_t count = 0;
    if (!state->reorders && !state->has_pins) {
        return true;
    }
    while (count < flow->shown_count && flow->shown[count].sellable &&
           !flow->shown[count].verdict.excluded) {
        count++;
    }
    /* Scores stay in descending order: the items trade them with their places. */
    for (uint32_t i = 1; i < count; i++) {
        double score = flow->shown[i].score;
        uint32_t at = i;
        for (; at > 0 && flow->shown[at - 1].score < score; at--) {
            flow->shown[at].score = flow->shown[at - 1].score;
        }
        flow->shown[at].score = score;
    }
    return true;
}
