/* SPDX-License-Identifier: Apache-2.0 */
#include "server/coordinator/recommend_preference.h"

#include "server/coordinator/recommend_flow_private.h"
#include "shard/inventory/query/filter.h"

#define PREFER_FACTOR 2.0

_Static_assert((int)PERSONA_PREFERENCES_MAX <= (int)RECOMMEND_BOOSTS_MAX,
               "each may be a boost");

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
        /* SetPreference has checked the syntax. */
        if (filter_parse(entry->text, flow->arena, &entry->items, &problem) !=
            STATUS_OK) {
            return false;
        }
    }
    flow->persona.preferences = all;
    return all != NULL;
}

bool recommend_preference_favours(const struct recommend_preference *preference,
                                  const struct inventory_sku *sku)
{
    return preference->effect != PERSONA_NEVER && filter_match(preference->items, sku);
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

bool recommend_preferences_apply(struct recommend_flow *flow)
{
    struct recommend_preferences *all = flow->persona.preferences;
    bool filters = false;
    if (all == NULL) {
        return true;
    }
    flow->personal = RECOMMEND_PERSONAL_USED;
    for (uint32_t i = 0; i < all->count; i++) {
        const struct recommend_preference *entry = &all->entries[i];
        filters |= entry->effect != PERSONA_PREFER;
        if (entry->effect == PERSONA_PREFER &&
            !recommend_boost_add(flow, entry->items, PREFER_FACTOR)) {
            return false;
        }
    }
    if (filters) {
        all->request_filter = flow->plan.filter;
        all->request_context = flow->plan.filter_context;
        flow->plan.filter = preferences_allow;
        flow->plan.filter_context = all;
        if (flow->plan.given_count > 0) {
            /* Given items are not dropped. Any boost sorts them, with the ineligible last. */
            return recommend_boost_add(flow, NULL, 1);
        }
        preferences_push_down(flow, all);
    }
    return true;
}
