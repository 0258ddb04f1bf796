/* SPDX-License-Identifier: Apache-2.0 */
/* The actor's facts, which CONTEXT reads if the document targets anything by them. */
#include "server/coordinator/recommend_flow_private.h"
#include "shard/merchandising/segment.h"

static uint32_t segments_wanted(const struct recommend_flow *flow)
{
    const struct merchandising *document = flow->plan.merchandising;
    return document != NULL && document->personal ? segments_wants(document) : 0;
}

void recommend_segments_ask(struct recommend_flow *flow, unsigned shard)
{
    uint32_t wants = segments_wanted(flow);
    if (wants != 0) {
        struct recommend_ask *ask = recommend_ask_add(flow, SHARD_MAP_CUSTOMER, shard);
        ask->facts_wants = wants | FACTS_LINKED;
        ask->facts_now_ms = flow->wall_ms;
    }
}

bool recommend_segments_merge(struct recommend_flow *flow,
                              const struct facts *const *linked)
{
    const struct facts_query query = {.customer = flow->plan.actor,
                                      .now_ms = flow->wall_ms,
                                      .wants = segments_wanted(flow)};
    struct facts *facts = arena_copy(flow->arena, flow->facts, sizeof *facts);
    flow->facts = facts;
    return facts != NULL && facts_merge(&query, linked, flow->arena, facts) == STATUS_OK;
}

bool recommend_segments_close(struct recommend_flow *flow)
{
    const struct recommend_plan *plan = &flow->plan;
    if (!flow->context_heard || flow->personal == RECOMMEND_PERSONAL_WITHDRAWN ||
        segments_wanted(flow) == 0) {
        return true;
    }
    if (flow->facts == NULL || flow->facts->digest != NULL) {
        flow->persona.unheard |= UINT64_C(1)
                                 << shard_map_find(plan->map, SHARD_MAP_CUSTOMER,
                                                   customer_hash(plan->actor));
        return true;
    }
    return segments_visit(plan->merchandising, flow->facts, flow->arena, &flow->visit) ==
           STATUS_OK;
}
