/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/history.h"

#include "shard/base/mutant.h"
#include "shard/customer/impressions.h"
#include "shard/customer/persona_context.h"
#include "shard/insight/facts.h"
#include "shard/inventory/query/filter.h"
#include "shard/merchandising/document.h"

enum {
    WORK_PER_MERGED_EVENT = 20, /* in the units of filter_work */
};

/* --- Consent --------------------------------------------------------------------------- */

static bool history_needed(const struct recommend_plan *plan)
{
    return plan->exclude_current || plan->exclude_seen ||
           (plan->placement->exclusions &
            (PLACEMENT_EXCLUDE_CURRENT | PLACEMENT_EXCLUDE_SEEN)) != 0 ||
           context_needs(plan, RECOMMEND_NEEDS_CLICKS) ||
           context_needs(plan, RECOMMEND_NEEDS_SEEDS) ||
           context_needs(plan, RECOMMEND_NEEDS_HISTORY);
}

static struct hash_list dismissed_of(const struct recommend_plan *plan,
                                     const struct customer_context *customer)
{
    return (struct hash_list){customer->dismissed,
                              plan->is_search ? 0 : customer->dismissed_count};
}

static enum status take_purchased(struct stage_history *self, struct arena *arena,
                                  const struct customer_actions *actions)
{
    uint64_t *hashes = arena_alloc(arena, actions->action_count * sizeof *hashes);
    uint32_t count = 0;
    TRY(stage_allocated(hashes));
    for (uint32_t i = 0; i < actions->action_count; i++) {
        if (actions->actions[i].kind == CUSTOMER_EVENT_PURCHASE) {
            hashes[count++] = actions->actions[i].sku_hash;
        }
    }
    self->purchased = hash_list_sort(hashes, count);
    return STATUS_OK;
}

/* Purchases that are too old to be kept come first, with quantity 0, and are skipped. */
static enum status take_actions(struct stage_history *self, struct arena *arena,
                                const struct customer_actions *actions)
{
    uint32_t count = stage_min(actions->action_count, HISTORIES_ACTIONS_MAX);
    const struct customer_action *newest =
        actions->actions + (actions->action_count - count);
    for (; count > 0 && newest->quantity == 0; count--) {
        newest++;
    }
    self->actions = arena_alloc(arena, count * sizeof *self->actions);
    TRY(stage_allocated(self->actions));
    for (uint32_t i = 0; i < count; i++) {
        self->actions[i] = (struct histories_action){.sku_hash = newest[i].sku_hash,
                                                     .at_ms = newest[i].at_ms,
                                                     .quantity = newest[i].quantity,
                                                     .kind = newest[i].kind};
    }
    self->action_count = count;
    self->actions_truncated = count > 0 && actions->more;
    return STATUS_OK;
}

static enum status take_customer(struct stage_history *self, const struct stage_env *env,
                                 const struct customer_context *customer,
                                 const struct customer_actions *actions)
{
    const struct recommend_plan *plan = env->plan;
    if (customer->personalization_withdrawn) {
        self->personal = RECOMMEND_PERSONAL_WITHDRAWN;
        return STATUS_OK;
    }
    self->dismissed = dismissed_of(plan, customer);
    self->returned_count = customer->returned_count;
    self->consented = actions != NULL ? *actions : (struct customer_actions){0};
    if (plan->exclude_purchased && actions != NULL) {
        TRY(take_purchased(self, env->arena, actions));
    }
    bool excludes = self->dismissed.count > 0 || self->purchased.count > 0;
    if (!history_needed(plan)) {
        self->personal =
            excludes ? RECOMMEND_PERSONAL_USED : RECOMMEND_PERSONAL_NOT_NEEDED;
        return STATUS_OK;
    }
    self->session_hash = customer->session_hash;
    self->clicks = (struct hash_list){customer->clicks,
                                      MUTANT(clicks_ignored) ? 0 : customer->click_count};
    if (plan->session_item_count > 0) {
        self->clicks = (struct hash_list){plan->session_items, plan->session_item_count};
    }
    /* Actions that were read only for exclude_purchased must not change the ranking. */
    enum recommend_actions used = context_actions_used(plan);
    if (actions != NULL && actions->action_count > 0 &&
        (used == RECOMMEND_ACTIONS_ALWAYS ||
         (used == RECOMMEND_ACTIONS_WITHOUT_CLICKS && self->clicks.count == 0))) {
        TRY(take_actions(self, env->arena, actions));
    }
    if (self->clicks.count > 0 || self->action_count > 0 || excludes) {
        self->personal = RECOMMEND_PERSONAL_USED;
    } else {
        self->personal = customer->known && used == RECOMMEND_ACTIONS_NONE
                             ? RECOMMEND_PERSONAL_NOT_NEEDED
                             : RECOMMEND_PERSONAL_UNKNOWN;
    }
    return STATUS_OK;
}

/* Only what leaves items out. */
static enum status take_stale(struct stage_history *self, const struct stage_env *env)
{
    const struct stage_fallback *stale = self->fallback;
    if (stale->customer == NULL || stale->customer->personalization_withdrawn) {
        return STATUS_OK;
    }
    self->dismissed = dismissed_of(env->plan, stale->customer);
    self->impressions = stale->impressions;
    return stale->actions != NULL ? take_purchased(self, env->arena, stale->actions)
                                  : STATUS_OK;
}

/* --- Linked visitors ------------------------------------------------------------------- */

static enum status merge_impressions(struct impression_list *own,
                                     struct impression_list more, struct arena *arena)
{
    if (more.count == 0) {
        return STATUS_OK;
    }
    uint32_t count = own->count + more.count;
    struct customer_impression *all = arena_alloc(arena, count * sizeof *all);
    TRY(stage_allocated(all));
    for (uint32_t at = 0, i = 0, j = 0; at < count; at++) {
        bool from_own = j == more.count || (i < own->count && own->items[i].sku_hash <
                                                                  more.items[j].sku_hash);
        all[at] = from_own ? own->items[i++] : more.items[j++];
    }
    *own = (struct impression_list){all, count};
    return STATUS_OK;
}

static enum status merge_members(struct stage_history *self, const struct stage_env *env)
{
    const struct stage_context *context = self->context;
    const struct customer_context *all[1 + CONTEXT_LINKS_MAX] = {context->customer};
    struct persona_merge merge = {.contexts = all,
                                  .context_count = 1,
                                  .clicks_max = RECOMMEND_CLICKS_READ_MAX,
                                  .older = env->plan->exclude_purchased};
    struct customer_context customer;
    struct customer_actions actions;
    for (uint32_t i = 0; i < context->member_count && env->plan->profile_id.size == 0;
         i++) {
        const struct context_member *member = &context->members[i];
        if (member->context == NULL || member->impressions_missing) {
            self->missing_shards |= UINT64_C(1)
                                    << context_shard(env->plan, member->actor);
        }
        if (member->context != NULL && member->context->persona.size > 0) {
            all[merge.context_count++] = member->context;
            TRY(merge_impressions(&self->impressions, member->impressions, env->arena));
        }
    }
    if (merge.context_count == 1) {
        return take_customer(self, env, context->customer, context->actions);
    }
    if (persona_context_merge(&merge, env->arena, &customer, &actions) != STATUS_OK) {
        return STATUS_TOO_LARGE;
    }
    return take_customer(self, env, &customer, &actions);
}

/* Facts that lack a visitor stay incomplete, which puts the customer in no segment. */
static enum status merge_facts(struct stage_history *self, const struct stage_env *env)
{
    const struct facts *const *linked = self->context->linked_facts;
    const struct facts_digest *digest = self->facts->digest;
    const struct facts_query query = {
        .customer = env->plan->actor,
        .now_ms = env->wall_ms,
        .wants = context_facts_wanted(env->plan),
        .calendar = merchandising_calendar(env->plan->merchandising)};
    uint64_t missing = 0;
    for (uint32_t i = 0; i < digest->link_count; i++) {
        missing |= (uint64_t)(linked[i] == NULL)
                   << context_shard(env->plan, digest->links[i]);
    }
    self->missing_shards |= missing;
    if (missing != 0) {
        return STATUS_OK;
    }
    struct facts *facts = arena_copy(env->arena, self->facts, sizeof *facts);
    self->facts = facts;
    return facts != NULL && facts_merge(&query, linked, env->arena, facts) == STATUS_OK
               ? STATUS_OK
               : STATUS_TOO_LARGE;
}

/* --- The stage ------------------------------------------------------------------------- */

static enum status history_start(void *stage, struct stage_env *env)
{
    struct stage_history *self = stage;
    const struct stage_context *context = self->context;
    const struct recommend_plan *plan = env->plan;
    self->facts = context->facts;
    self->read = context->customer != NULL;
    if (self->read) {
        self->impressions = context->impressions;
        TRY(merge_members(self, env));
    } else if (plan->no_personalization) {
        self->personal = RECOMMEND_PERSONAL_REFUSED;
    } else if (plan->has_actor) {
        self->personal = RECOMMEND_PERSONAL_LATE;
        self->missing_shards = UINT64_C(1) << context_shard(plan, plan->actor);
        TRY(take_stale(self, env));
    } else {
        self->personal = RECOMMEND_PERSONAL_ANONYMOUS;
        self->clicks = (struct hash_list){plan->session_items, plan->session_item_count};
    }
    if (context->with_preferences != NULL) {
        self->personal = RECOMMEND_PERSONAL_USED;
    }
    self->consents = self->read && self->personal != RECOMMEND_PERSONAL_WITHDRAWN;
    return context->linked_facts != NULL ? merge_facts(self, env) : STATUS_OK;
}

static bool history_costly(const void *stage, const struct stage_env *env)
{
    const struct stage_context *context = ((const struct stage_history *)stage)->context;
    uint64_t events = 0;
    (void)env;
    for (uint32_t i = 0; i < context->member_count; i++) {
        events += context->members[i].impressions.count;
    }
    if (context->linked_facts != NULL) {
        events += context->facts->digest->event_count;
        for (uint32_t i = 0; i < context->facts->digest->link_count; i++) {
            const struct facts *linked = context->linked_facts[i];
            events += linked != NULL && linked->digest != NULL
                          ? linked->digest->event_count
                          : 0;
        }
    }
    return events * WORK_PER_MERGED_EVENT > FILTER_SLICE_WORK;
}

const struct stage_ops stage_history_ops = {.start = history_start,
                                            .costly = history_costly};
