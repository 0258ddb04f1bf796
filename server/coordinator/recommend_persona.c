/* SPDX-License-Identifier: Apache-2.0 */
#include "server/coordinator/recommend_persona.h"

#include "server/coordinator/recommend_flow_private.h"
#include "shard/customer/persona_context.h"
#include "shard/insight/facts.h"

struct recommend_members {
    bool asked;
    const struct customer_context *own; /* the customer's reply to the first round */
    const struct customer_actions *own_actions;
    uint32_t count;
    struct hash128 actors[RECOMMEND_LINKS_MAX];
    const struct customer_context *heard[RECOMMEND_LINKS_MAX];
    struct {
        bool awaited;
        const struct customer_impression *all;
        uint32_t count;
    } impressions[RECOMMEND_LINKS_MAX];
    const struct facts **facts; /* of each link of flow->facts; NULL: not asked for */
    struct customer_context merged;
    struct customer_actions merged_actions;
};

struct hash128 recommend_persona_actor(const struct recommend_plan *plan)
{
    return plan->profile_id.size > 0
               ? persona_profile_actor(plan->actor, plan->profile_id)
               : plan->actor;
}

static unsigned member_shard(const struct recommend_flow *flow, struct hash128 actor)
{
    return shard_map_find(flow->plan.map, SHARD_MAP_CUSTOMER, customer_hash(actor));
}

/* Keeps the customer's reply until the members have answered. */
static bool members_begin(struct recommend_flow *flow,
                          const struct recommend_reply *reply,
                          const struct persona *persona)
{
    struct recommend_members members = {.own = reply->context,
                                        .own_actions = reply->actions};
    if (flow->plan.profile_id.size > 0) {
        members.actors[members.count++] = recommend_persona_actor(&flow->plan);
    } else {
        for (uint32_t i = persona->link_count;
             i-- > 0 && members.count < RECOMMEND_LINKS_MAX;) {
            if (persona_link_active(&persona->links[i])) {
                members.actors[members.count++] = persona->links[i].visitor;
            }
        }
    }
    if (members.count == 0) {
        return recommend_context_take(flow, reply);
    }
    flow->persona.members = arena_copy(flow->arena, &members, sizeof members);
    return flow->persona.members != NULL;
}

bool recommend_persona_take(struct recommend_flow *flow, const struct recommend_ask *ask,
                            const struct recommend_reply *reply)
{
    bool profile = flow->plan.profile_id.size > 0;
    struct persona persona;
    if (reply->context->persona.size == 0 && ask->member == NULL &&
        (!profile || reply->context->personalization_withdrawn)) {
        return recommend_context_take(flow, reply);
    }
    if (persona_context_read(reply->context, &persona) != STATUS_OK) {
        return true; /* as if the shard had not answered */
    }
    if (ask->member == NULL) {
        return (profile || recommend_preferences_take(flow, &persona)) &&
               members_begin(flow, reply, &persona);
    }
    if (profile) {
        return recommend_preferences_take(flow, &persona) &&
               recommend_context_take(flow, reply);
    }
    /* A visitor that was unlinked or erased since the first round adds nothing. */
    static const struct customer_context nothing;
    bool linked = persona.owned && persona_same(persona.owner, flow->plan.actor);
    flow->persona.members->heard[ask->slot] = linked ? reply->context : &nothing;
    return true;
}

static struct recommend_ask *member_ask(struct recommend_flow *flow,
                                        const struct hash128 *actor)
{
    struct recommend_ask *ask =
        recommend_ask_add(flow, SHARD_MAP_CUSTOMER, member_shard(flow, *actor));
    ask->member = actor;
    return ask;
}

bool recommend_persona_enter(struct recommend_flow *flow)
{
    struct recommend_members *members = flow->persona.members;
    if (members == NULL || members->asked) {
        return false;
    }
    members->asked = true;
    recommend_move(flow, RECOMMEND_CONTEXT);
    const struct facts_digest *digest = flow->facts != NULL ? flow->facts->digest : NULL;
    uint32_t links = digest != NULL ? digest->link_count : 0;
    int64_t window_ms =
        flow->plan.profile_id.size > 0 ? 0 : recommend_caps_window_ms(flow);
    if (links > 0) {
        members->facts =
            (const struct facts **)arena_zalloc(flow->arena, links * sizeof(void *));
        if (members->facts == NULL) {
            recommend_fail(flow, STATUS_TOO_LARGE);
            return true;
        }
    }
    if (!recommend_asks_reserve(flow, 2 * members->count + links)) {
        return true;
    }
    for (uint32_t i = 0; i < members->count; i++) {
        struct recommend_ask *ask = member_ask(flow, &members->actors[i]);
        ask->actions = flow->plan.profile_id.size > 0 ? recommend_actions_wanted(flow)
                                                      : RECOMMEND_ACTIONS_NONE;
    }
    for (uint32_t i = 0; i < members->count && window_ms > 0; i++) {
        member_ask(flow, &members->actors[i])->impressions_after_ms =
            flow->wall_ms - window_ms;
        members->impressions[i].awaited = true;
    }
    for (uint32_t i = 0; i < links; i++) {
        member_ask(flow, &digest->links[i])->facts_wants =
            facts_link_query(flow->facts, i).wants;
    }
    return true;
}

void recommend_persona_take_linked(struct recommend_flow *flow,
                                   const struct recommend_ask *ask,
                                   const struct recommend_reply *reply)
{
    struct recommend_members *members = flow->persona.members;
    if (ask->facts_wants != 0) {
        members->facts[ask->member - flow->facts->digest->links] = reply->facts;
    } else if (ask->impressions_after_ms != 0) {
        ptrdiff_t i = ask->member - members->actors;
        members->impressions[i].awaited = false;
        members->impressions[i].all = reply->impressions;
        members->impressions[i].count = reply->impression_count;
    }
}

/* Facts that lack a visitor stay incomplete, and so put the customer in no segment. */
static bool members_merge_facts(struct recommend_flow *flow)
{
    const struct recommend_members *members = flow->persona.members;
    bool whole = true;
    if (members == NULL || members->facts == NULL) {
        return true;
    }
    const struct facts_digest *digest = flow->facts->digest;
    for (uint32_t i = 0; i < digest->link_count; i++) {
        if (members->facts[i] == NULL) {
            flow->persona.unheard |= UINT64_C(1) << member_shard(flow, digest->links[i]);
            whole = false;
        }
    }
    return !whole || recommend_segments_merge(flow, members->facts);
}

static bool members_merge(struct recommend_flow *flow)
{
    struct recommend_members *members = flow->persona.members;
    if (members == NULL || flow->plan.profile_id.size > 0) {
        return true;
    }
    const struct customer_context *contexts[1 + RECOMMEND_LINKS_MAX] = {members->own};
    struct persona_merge merge = {.contexts = contexts,
                                  .context_count = 1,
                                  .clicks_max = RECOMMEND_FLOW_CLICKS_MAX,
                                  .older = flow->plan.exclude_purchased};
    struct recommend_reply reply = {.context = members->own,
                                    .actions = members->own_actions};
    for (uint32_t i = 0; i < members->count; i++) {
        if (members->heard[i] == NULL || members->impressions[i].awaited) {
            flow->persona.unheard |= UINT64_C(1)
                                     << member_shard(flow, members->actors[i]);
        }
        if (members->heard[i] != NULL && members->heard[i]->persona.size > 0) {
            contexts[merge.context_count++] = members->heard[i];
            if (!recommend_impressions_add(flow, members->impressions[i].all,
                                           members->impressions[i].count)) {
                return false;
            }
        }
    }
    if (merge.context_count > 1) {
        if (persona_context_merge(&merge, flow->arena, &members->merged,
                                  &members->merged_actions) != STATUS_OK) {
            return false;
        }
        reply.context = &members->merged;
        reply.actions = &members->merged_actions;
    }
    return recommend_context_take(flow, &reply);
}

uint64_t recommend_persona_events(const struct recommend_flow *flow)
{
    const struct recommend_members *members = flow->persona.members;
    uint64_t events = 0;
    for (uint32_t i = 0; members != NULL && i < members->count; i++) {
        events += members->impressions[i].count;
    }
    if (members == NULL || members->facts == NULL) {
        return events;
    }
    for (uint32_t i = 0; i < flow->facts->digest->link_count; i++) {
        const struct facts *linked = members->facts[i];
        events +=
            linked != NULL && linked->digest != NULL ? linked->digest->event_count : 0;
    }
    return events + flow->facts->digest->event_count;
}

bool recommend_persona_close(struct recommend_flow *flow)
{
    if (!members_merge(flow) || !members_merge_facts(flow)) {
        return false;
    }
    recommend_preferences_apply(flow);
    return true;
}

void recommend_persona_note_unheard(struct recommend_flow *flow)
{
    const struct coverage_range partial = {.outcome = COVERAGE_PARTIAL};
    for (uint64_t left = flow->persona.unheard; left != 0; left &= left - 1) {
        coverage_ask(&flow->coverage, SHARD_MAP_CUSTOMER);
        coverage_note(&flow->coverage, SHARD_MAP_CUSTOMER,
                      (unsigned)__builtin_ctzll(left), &partial);
    }
}
