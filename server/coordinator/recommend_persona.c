/* SPDX-License-Identifier: Apache-2.0 */
#include "server/coordinator/recommend_persona.h"

#include "server/coordinator/recommend_flow_private.h"
#include "shard/customer/persona_context.h"

struct recommend_members {
    bool asked;
    const struct customer_context *own; /* the customer's reply to the first round */
    const struct customer_actions *own_actions;
    uint32_t count;
    struct hash128 actors[RECOMMEND_LINKS_MAX];
    const struct customer_context *heard[RECOMMEND_LINKS_MAX];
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

bool recommend_persona_enter(struct recommend_flow *flow)
{
    struct recommend_members *members = flow->persona.members;
    if (members == NULL || members->asked) {
        return false;
    }
    members->asked = true;
    recommend_move(flow, RECOMMEND_CONTEXT);
    if (!recommend_asks_reserve(flow, members->count)) {
        return true;
    }
    for (uint32_t i = 0; i < members->count; i++) {
        struct recommend_ask *ask = recommend_ask_add(
            flow, SHARD_MAP_CUSTOMER, member_shard(flow, members->actors[i]));
        ask->member = &members->actors[i];
        ask->actions = flow->plan.profile_id.size > 0 ? recommend_actions_wanted(flow)
                                                      : RECOMMEND_ACTIONS_NONE;
    }
    return true;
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
        if (members->heard[i] == NULL) {
            flow->persona.unheard |= UINT64_C(1)
                                     << member_shard(flow, members->actors[i]);
        } else if (members->heard[i]->persona.size > 0) {
            contexts[merge.context_count++] = members->heard[i];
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

bool recommend_persona_close(struct recommend_flow *flow)
{
    return members_merge(flow) && recommend_preferences_apply(flow);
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
