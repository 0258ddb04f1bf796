/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/preferences.h"

#include "shard/customer/persona_context.h"

_Static_assert(PERSONA_PREFERENCES_MAX <= 32, "a bit for each");

bool preferences_allow(const struct stage_preferences *preferences,
                       const struct inventory_sku *sku)
{
    for (uint32_t i = 0; i < preferences->count; i++) {
        const struct recommend_preference *entry = &preferences->entries[i];
        if (entry->effect != PERSONA_PREFER &&
            filter_match(entry->items, sku) != (entry->effect == PERSONA_ONLY)) {
            return false;
        }
    }
    return true;
}

uint32_t preferences_favouring(const struct stage_preferences *preferences,
                               const struct inventory_sku *sku, bool allowed)
{
    uint32_t favours = 0;
    for (uint32_t i = 0; i < preferences->count && !preferences->stale; i++) {
        const struct recommend_preference *entry = &preferences->entries[i];
        favours |= (uint32_t)(entry->effect != PERSONA_NEVER &&
                              ((entry->effect == PERSONA_ONLY && allowed) ||
                               filter_match(entry->items, sku)))
                   << i;
    }
    return favours;
}

/* A preference that does not fit is omitted: every candidate is checked anyway. */
static void preferences_push_down(struct stage_preferences *self,
                                  const struct persona *persona, struct arena *arena)
{
    struct buffer text = {0};
    const struct filter *filter;
    struct problem problem;
    buffer_append_slice(&text, self->filter_text); /* AND binds loosest */
    for (uint32_t i = 0; i < persona->preference_count; i++) {
        const struct persona_preference *each = &persona->preferences[i];
        size_t before = text.size;
        buffer_append_slice(&text, slice_from_string(before > 0 ? " AND " : ""));
        buffer_append_slice(
            &text, slice_from_string(each->effect == PERSONA_NEVER ? "NOT (" : "("));
        buffer_append_slice(&text, each->filter);
        buffer_append(&text, ")", 1);
        if (each->effect == PERSONA_PREFER || text.size > FILTER_BYTES_MAX) {
            text.size = before;
        }
    }
    struct slice kept = arena_slice(arena, buffer_slice(&text));
    if (kept.size > 0 &&
        filter_parse_at(kept, FILTER_ANY_TIME, arena, &filter, &problem) == STATUS_OK) {
        self->filter_text = kept;
        self->filter_narrows = filter_measure(filter).narrows;
    }
    buffer_close(&text);
}

static enum status preferences_start(void *stage, struct stage_env *env)
{
    struct stage_preferences *self = stage;
    struct persona persona;
    bool filters = false;
    self->filter_text = env->plan->filter_text;
    self->filter_narrows = env->plan->filter_narrows;
    self->stale = self->fallback->customer != NULL;
    const struct customer_context *customer =
        self->stale ? self->fallback->customer : self->context->with_preferences;
    if (customer == NULL || customer->personalization_withdrawn) {
        return STATUS_OK;
    }
    TRY(persona_context_read(customer, &persona));
    TRY(STAGE_NEW(env, self->entries, persona.preference_count));
    for (uint32_t i = 0; i < persona.preference_count; i++) {
        const struct persona_preference *stored = &persona.preferences[i];
        struct recommend_preference *entry = &self->entries[self->count++];
        struct problem problem;
        *entry = (struct recommend_preference){stored->name, stored->effect, NULL,
                                               stored->filter};
        filter_cost_add(&self->cost, stored->filter);
        self->boosts |= (uint32_t)(stored->effect == PERSONA_PREFER && !self->stale &&
                                   !plan_is_sorted(env->plan))
                        << i;
        filters |= stored->effect != PERSONA_PREFER;
        /* SetPreference has checked the syntax. */
        if (filter_parse(stored->filter, env->arena, &entry->items, &problem) !=
            STATUS_OK) {
            return STATUS_TOO_LARGE;
        }
    }
    if (filters && env->plan->given_count == 0) {
        preferences_push_down(self, &persona, env->arena);
    }
    return STATUS_OK;
}

const struct stage_ops stage_preferences_ops = {.start = preferences_start};
