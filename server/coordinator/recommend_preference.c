/* SPDX-License-Identifier: Apache-2.0 */
#include "server/coordinator/recommend_preference.h"

#include "server/coordinator/recommend_flow_private.h"

_Static_assert(PERSONA_PREFERENCES_MAX <= 32, "a bit for each");

bool recommend_preferences_take(struct recommend_flow *flow,
                                const struct persona *persona)
{
    if (persona->preference_count == 0) {
        return true;
    }
    struct recommend_preferences *all = arena_zalloc(
        flow->arena, sizeof *all + persona->preference_count * sizeof all->entries[0]);
    for (uint32_t i = 0; all != NULL && i < persona->preference_count; i++) {
        const struct persona_preference *stored = &persona->preferences[i];
        struct recommend_preference *entry = &all->entries[all->count++];
        struct problem problem;
        *entry = (struct recommend_preference){stored->name, stored->effect,
                                               stored->filter, NULL};
        filter_cost_add(&all->cost, entry->text);
        /* SetPreference has checked the syntax. */
        if (filter_parse(entry->text, flow->arena, &entry->items, &problem) !=
            STATUS_OK) {
            return false;
        }
    }
    flow->persona.preferences = all;
    return all != NULL;
}

uint32_t recommend_preferences_favours(const struct recommend_preferences *all,
                                       const struct inventory_sku *sku, bool allowed)
{
    uint32_t favours = 0;
    for (uint32_t i = 0; i < all->count; i++) {
        enum persona_effect effect = all->entries[i].effect;
        favours |= (uint32_t)(effect != PERSONA_NEVER &&
                              ((effect == PERSONA_ONLY && allowed) ||
                               filter_match(all->entries[i].items, sku)))
                   << i;
    }
    return favours;
}

static bool preferences_allow(const void *context, const struct inventory_sku *sku)
{
    const struct recommend_preferences *all = context;
    for (uint32_t i = 0; i < all->count; i++) {
        const struct recommend_preference *entry = &all->entries[i];
        if (entry->effect != PERSONA_PREFER &&
            filter_match(entry->items, sku) != (entry->effect == PERSONA_ONLY)) {
            return false;
        }
    }
    return all->request_filter == NULL || all->request_filter(all->request_context, sku);
}

static void conjunction_add(struct buffer *text, bool negated, struct slice filter)
{
    size_t before = text->size;
    buffer_append_slice(text, slice_from_string(before > 0 ? " AND " : ""));
    buffer_append_slice(text, slice_from_string(negated ? "NOT (" : "("));
    buffer_append_slice(text, filter);
    buffer_append(text, ")", 1);
    if (text->size > FILTER_BYTES_MAX) {
        text->size = before;
    }
}

/* The SKU shards get as much as fits into one filter; every candidate is checked anyway. */
static void preferences_push_down(struct recommend_flow *flow,
                                  const struct recommend_preferences *all)
{
    struct recommend_plan *plan = &flow->plan;
    struct buffer text = {0};
    const struct filter *filter;
    struct problem problem;
    buffer_append_slice(&text, plan->filter_text); /* AND binds loosest */
    for (uint32_t i = 0; i < all->count; i++) {
        if (all->entries[i].effect != PERSONA_PREFER) {
            conjunction_add(&text, all->entries[i].effect == PERSONA_NEVER,
                            all->entries[i].text);
        }
    }
    struct slice kept = arena_slice(flow->arena, buffer_slice(&text));
    if (kept.size > 0 &&
        filter_parse(kept, flow->arena, &filter, &problem) == STATUS_OK) {
        plan->filter_text = kept;
        plan->filter_narrows = filter_measure(filter).narrows;
    }
    buffer_close(&text);
}

void recommend_preferences_apply(struct recommend_flow *flow)
{
    struct recommend_preferences *all = flow->persona.preferences;
    bool filters = false;
    if (all == NULL) {
        return;
    }
    flow->personal = RECOMMEND_PERSONAL_USED;
    for (uint32_t i = 0; i < all->count; i++) {
        bool prefers = all->entries[i].effect == PERSONA_PREFER;
        filters |= !prefers;
        flow->rules.preferred |= (uint32_t)prefers << i;
    }
    /* Given items are not dropped. Reordering puts the ineligible last. */
    flow->rules.reorders |= flow->rules.preferred != 0 || flow->plan.given_count > 0;
    if (filters) {
        all->request_filter = flow->plan.filter;
        all->request_context = flow->plan.filter_context;
        flow->plan.filter = preferences_allow;
        flow->plan.filter_context = all;
    }
    if (filters && flow->plan.given_count == 0) {
        preferences_push_down(flow, all);
    }
}
