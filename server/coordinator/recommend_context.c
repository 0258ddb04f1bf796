/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Who asks, and what may be used of them. Clicks, session items and history are personal:
 * without consent nothing of them is used, but that a call which names its session's items
 * and says not to show them is obeyed. The seeds of the request are what is at hand (a
 * product page, a cart) and stay.
 */
#include <string.h>

#include "server/coordinator/recommend_flow_private.h"
#include "shard/base/assert.h"
#include "shard/base/mutant.h"

static bool context_needs(const struct recommend_flow *flow, enum recommend_needs needs)
{
    const struct placement *placement = flow->plan.placement;
    for (uint32_t i = 0; i < placement->source_count; i++) {
        if (recommend_source_needs(placement->sources[i].source) == needs) {
            return true;
        }
    }
    return false;
}

static bool context_excludes(const struct recommend_flow *flow, uint32_t which, bool call)
{
    return call || (flow->plan.placement->exclusions & which) != 0;
}

/* Whether clicks or history could be of use. */
static bool context_of_use(const struct recommend_flow *flow)
{
    const struct recommend_plan *plan = &flow->plan;
    return context_needs(flow, RECOMMEND_NEEDS_CLICKS) ||
           context_needs(flow, RECOMMEND_NEEDS_SEEDS) ||
           context_needs(flow, RECOMMEND_NEEDS_HISTORY) ||
           context_excludes(flow, PLACEMENT_EXCLUDE_CURRENT, plan->exclude_current) ||
           context_excludes(flow, PLACEMENT_EXCLUDE_SEEN, plan->exclude_seen);
}

/* What somebody has dismissed is asked for in any case. */
bool recommend_context_wanted(const struct recommend_flow *flow)
{
    return flow->plan.has_actor && !flow->plan.no_personalization;
}

/* What sources and seeds need. */
static enum recommend_actions actions_used(const struct recommend_flow *flow)
{
    const struct recommend_plan *plan = &flow->plan;
    if (context_needs(flow, RECOMMEND_NEEDS_HISTORY)) {
        return RECOMMEND_ACTIONS_ALWAYS;
    }
    if (context_needs(flow, RECOMMEND_NEEDS_SEEDS) && plan->seed_count == 0 &&
        plan->session_item_count == 0) {
        return RECOMMEND_ACTIONS_WITHOUT_CLICKS;
    }
    return RECOMMEND_ACTIONS_NONE;
}

enum recommend_actions recommend_actions_wanted(const struct recommend_flow *flow)
{
    return flow->plan.exclude_purchased ? RECOMMEND_ACTIONS_AND_OLDER
                                        : actions_used(flow);
}

static bool context_take_purchased(struct recommend_flow *flow,
                                   const struct customer_actions *actions)
{
    uint64_t *hashes = arena_alloc(flow->arena, actions->action_count * sizeof *hashes);
    if (hashes == NULL) {
        return false;
    }
    for (uint32_t i = 0; i < actions->action_count; i++) {
        if (actions->actions[i].kind == CUSTOMER_EVENT_PURCHASE) {
            hashes[flow->purchased_count++] = actions->actions[i].sku_hash;
        }
    }
    recommend_hashes_sort(hashes, flow->purchased_count);
    flow->purchased = hashes;
    return true;
}

/* Older purchases stand in front with quantity 0; they are no history to recommend from. */
static bool context_take_actions(struct recommend_flow *flow,
                                 const struct customer_actions *actions)
{
    uint32_t count = actions->action_count < HISTORIES_ACTIONS_MAX
                         ? actions->action_count
                         : HISTORIES_ACTIONS_MAX;
    const struct customer_action *newest =
        actions->actions + (actions->action_count - count);
    for (; count > 0 && newest->quantity == 0; count--) {
        newest++;
    }
    flow->actions = arena_alloc(flow->arena, count * sizeof *flow->actions);
    if (flow->actions == NULL) {
        return false;
    }
    for (uint32_t i = 0; i < count; i++) {
        flow->actions[i] = (struct histories_action){.sku_hash = newest[i].sku_hash,
                                                     .at_ms = newest[i].at_ms,
                                                     .quantity = newest[i].quantity,
                                                     .kind = newest[i].kind};
    }
    flow->action_count = count;
    return true;
}

bool recommend_context_take(struct recommend_flow *flow,
                            const struct recommend_reply *reply)
{
    const struct customer_context *context = reply->context;
    enum recommend_actions wanted = actions_used(flow);
    flow->context_heard = true;
    if (context->personalization_withdrawn) {
        flow->personal = RECOMMEND_PERSONAL_WITHDRAWN;
        return true;
    }
    flow->dismissed = context->dismissed;
    flow->dismissed_count = context->dismissed_count;
    if (flow->plan.exclude_purchased && reply->actions != NULL &&
        !context_take_purchased(flow, reply->actions)) {
        return false;
    }
    bool omits = flow->dismissed_count > 0 || flow->purchased_count > 0;
    if (!context_of_use(flow)) {
        flow->personal = omits ? RECOMMEND_PERSONAL_USED : RECOMMEND_PERSONAL_NOT_NEEDED;
        return true;
    }
    flow->own_session = context->session_hash;
    flow->clicks = context->clicks;
    flow->click_count = MUTANT(clicks_ignored) ? 0 : context->click_count;
    if (flow->plan.session_item_count > 0) {
        flow->clicks = flow->plan.session_items;
        flow->click_count = flow->plan.session_item_count;
    }
    /* Whether they were sent for nothing must not change the answer. */
    if (reply->actions != NULL && reply->actions->action_count > 0 &&
        (wanted == RECOMMEND_ACTIONS_ALWAYS ||
         (wanted == RECOMMEND_ACTIONS_WITHOUT_CLICKS && flow->click_count == 0)) &&
        !context_take_actions(flow, reply->actions)) {
        return false;
    }
    flow->actions_cut = flow->action_count > 0 && reply->actions->more;
    if (flow->click_count > 0 || flow->action_count > 0 || omits) {
        flow->personal = RECOMMEND_PERSONAL_USED;
    } else {
        flow->personal = context->known && wanted == RECOMMEND_ACTIONS_NONE
                             ? RECOMMEND_PERSONAL_NOT_NEEDED
                             : RECOMMEND_PERSONAL_UNKNOWN;
    }
    return true;
}

/* Nobody was asked, or did not answer. */
static void context_settle(struct recommend_flow *flow)
{
    const struct recommend_plan *plan = &flow->plan;
    if (plan->no_personalization) {
        flow->personal = RECOMMEND_PERSONAL_REFUSED;
    } else if (!plan->has_actor) {
        flow->personal = RECOMMEND_PERSONAL_ANONYMOUS;
        flow->clicks = plan->session_items;
        flow->click_count = plan->session_item_count;
    } else {
        flow->personal = RECOMMEND_PERSONAL_LATE;
    }
}

/* --- Seeds ------------------------------------------------------------------------- */

enum recommend_seed_origin recommend_clicks_origin(const struct recommend_flow *flow)
{
    return flow->plan.session_item_count > 0 ? RECOMMEND_SEED_SESSION_ITEMS
                                             : RECOMMEND_SEED_RECORDED_SESSION;
}

static bool neighbours_asked(const struct recommend_flow *flow)
{
    const struct placement *placement = flow->plan.placement;
    for (uint32_t i = 0; i < placement->source_count; i++) {
        if (placement->sources[i].source == RECOMMEND_SOURCE_NEIGHBOURS) {
            return flow->sources[i].asked;
        }
    }
    return false;
}

void recommend_found_from_close(struct recommend_flow *flow)
{
    flow->found_from_count = flow->seed_count;
    for (uint32_t i = flow->query.click_count; neighbours_asked(flow) && i-- > 0;) {
        uint64_t sku_hash = flow->query.clicks[i];
        uint32_t n = 0;
        while (n < flow->found_from_count && flow->seeds[n].sku_hash != sku_hash) {
            n++;
        }
        if (n == flow->found_from_count) {
            flow->seeds[flow->found_from_count++] =
                (struct recommend_seed){sku_hash, recommend_clicks_origin(flow)};
        }
    }
}

/* Without a session, what is at hand stands for one: its first item is the newest. */
static void query_make(struct recommend_flow *flow)
{
    const struct recommend_plan *plan = &flow->plan;
    uint32_t most = plan->neighbours.clicks_max, count = 0;
    if (flow->click_count > 0) {
        count = flow->click_count < most ? flow->click_count : most;
        memcpy(flow->query_clicks, flow->clicks + (flow->click_count - count),
               count * sizeof *flow->query_clicks);
    } else if (plan->seed_count > 0) {
        count = recommend_seeds_count(flow, RECOMMEND_SEED_REQUEST);
        count = count < most ? count : most;
        for (uint32_t i = 0; i < count; i++) {
            flow->query_clicks[i] = flow->seed_hashes[count - 1 - i];
        }
    }
    flow->query = (struct recommend_query){
        .clicks = flow->query_clicks,
        .click_count = count,
        .clicks_max = most,
        .candidates = plan->neighbours.candidates,
        .neighbours = plan->neighbours.neighbours,
        .bucket_count = plan->bucket_count,
        .buckets = UINT64_MAX,
        .exclude_session = flow->own_session,
        /* Who may not be known by a session is left out with all of them. */
        .exclude_customer = plan->has_actor && !flow->context_heard,
        .customer = recommend_persona_actor(plan),
        .positional = plan->neighbours.positional,
    };
}

/* --- What is never shown ----------------------------------------------------------- */

/* What was seen and what is at hand, newest first; some of it may stand twice. `out` has
 * room for excluded_most. */
static uint32_t excluded_collect(const struct recommend_flow *flow, bool seen,
                                 bool current, uint64_t *out)
{
    const struct recommend_plan *plan = &flow->plan;
    uint32_t count = 0;
    if (current && flow->click_count > 0) {
        out[count++] = flow->clicks[flow->click_count - 1];
    }
    if (current && plan->seed_count > 0) {
        out[count++] = plan->seeds[0];
    }
    for (uint32_t i = flow->click_count; seen && i-- > 0;) {
        out[count++] = flow->clicks[i];
    }
    for (uint32_t i = 0; seen && i < flow->seed_count; i++) {
        out[count++] = flow->seed_hashes[i];
    }
    for (uint32_t i = flow->action_count; seen && i-- > 0;) {
        out[count++] = flow->actions[i].sku_hash;
    }
    return count;
}

/* What the call itself says of the session that it brings, where that may not be used for
 * anything else. */
static uint32_t excluded_told(const struct recommend_flow *flow, uint64_t *out)
{
    const struct recommend_plan *plan = &flow->plan;
    uint32_t count = 0;
    uint32_t most = plan->exclude_seen      ? plan->session_item_count
                    : plan->exclude_current ? 1
                                            : 0;
    for (uint32_t i = plan->session_item_count;
         flow->click_count == 0 && i > 0 && count < most; i--) {
        out[count++] = plan->session_items[i - 1];
    }
    return count;
}

static size_t excluded_most(const struct recommend_flow *flow)
{
    return (size_t)flow->plan.excluded_count + flow->dismissed_count + flow->click_count +
           flow->plan.session_item_count + flow->seed_count + flow->action_count +
           flow->purchased_count + 2;
}

static bool excluded_make(struct recommend_flow *flow)
{
    const struct recommend_plan *plan = &flow->plan;
    bool seen = context_excludes(flow, PLACEMENT_EXCLUDE_SEEN, plan->exclude_seen);
    bool current =
        context_excludes(flow, PLACEMENT_EXCLUDE_CURRENT, plan->exclude_current);
    uint32_t count = 0;
    flow->excluded =
        arena_alloc(flow->arena, excluded_most(flow) * sizeof *flow->excluded);
    if (flow->excluded == NULL) {
        return false;
    }
    for (uint32_t i = 0; i < plan->excluded_count; i++) {
        flow->excluded[count++] = plan->excluded[i];
    }
    for (uint32_t i = 0; i < flow->dismissed_count; i++) {
        flow->excluded[count++] = flow->dismissed[i];
    }
    for (uint32_t i = 0; i < flow->purchased_count; i++) {
        flow->excluded[count++] = flow->purchased[i];
    }
    count += excluded_collect(flow, seen, current, flow->excluded + count);
    count += excluded_told(flow, flow->excluded + count);
    recommend_hashes_sort(flow->excluded, count);
    for (uint32_t i = 0; i < count; i++) {
        if (i == 0 || flow->excluded[i] != flow->excluded[i - 1]) {
            flow->excluded[flow->excluded_count++] = flow->excluded[i];
        }
    }
    flow->dropped.excluded = plan->given_count > 0 ? 0 : flow->excluded_count;
    return true;
}

/* Short lists, and only where nothing else is in stock: looking through them will do. */
static bool withheld_has(const uint64_t *hashes, uint32_t count, uint64_t hash)
{
    for (uint32_t i = 0; i < count; i++) {
        if (hashes[i] == hash) {
            return true;
        }
    }
    return false;
}

bool recommend_withheld_make(struct recommend_flow *flow, const uint64_t **out_hashes,
                             uint32_t *out_count)
{
    const struct recommend_plan *plan = &flow->plan;
    size_t most = excluded_most(flow);
    uint64_t *asked = arena_alloc(flow->arena, most * sizeof *asked);
    uint64_t *all = arena_alloc(flow->arena, most * sizeof *all);
    uint32_t asked_count, count, kept = 0;
    if (asked == NULL || all == NULL) {
        return false;
    }
    asked_count =
        excluded_collect(flow, plan->exclude_seen, plan->exclude_current, asked);
    count = excluded_collect(flow, true, false, all);
    for (uint32_t i = 0; i < count; i++) {
        if (recommend_hashes_has(flow->excluded, flow->excluded_count, all[i]) &&
            !withheld_has(plan->excluded, plan->excluded_count, all[i]) &&
            !withheld_has(flow->dismissed, flow->dismissed_count, all[i]) &&
            !recommend_hashes_has(flow->purchased, flow->purchased_count, all[i]) &&
            !withheld_has(asked, asked_count, all[i]) &&
            !withheld_has(all, kept, all[i])) {
            all[kept++] = all[i];
        }
    }
    *out_hashes = all;
    *out_count = kept;
    return true;
}

void recommend_context_seed(struct recommend_flow *flow)
{
    recommend_trial_confirm(flow);
    if (!flow->context_heard) {
        context_settle(flow);
    }
    recommend_seeds_make(flow, context_needs(flow, RECOMMEND_NEEDS_HISTORY));
    query_make(flow);
}

bool recommend_context_close(struct recommend_flow *flow)
{
    return excluded_make(flow);
}
