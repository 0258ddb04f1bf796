/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The work between stages whose cost grows with the merchandising document, the preferences and
 * the size of SKUs and profiles. It reads none of the home loop's tables but the rule cache, which
 * only saves time, so the driver can do it on another thread.
 */
#include "server/coordinator/recommend_flow_private.h"
#include "server/coordinator/recommend_preference.h"
#include "shard/base/assert.h"
#include "shard/merchandising/document.h"
#include "shard/merchandising/rule_cache.h"
#include "shard/merchandising/segment.h"

enum {
    WORK_PER_MERGED_EVENT = 20, /* in the units of filter_work */
};

/* --- Matching -------------------------------------------------------------------------- */

static struct filter_cost match_cost(const struct recommend_flow *flow)
{
    const struct recommend_preferences *preferences = flow->persona.preferences;
    struct filter_cost cost = {0};
    if (flow->rules.rules != NULL) {
        cost = flow->plan.merchandising->item_cost;
    }
    filter_cost_add(&cost, flow->rules.request_filter);
    cost.tests += preferences != NULL ? preferences->cost.tests : 0;
    cost.searches += preferences != NULL ? preferences->cost.searches : 0;
    return cost;
}

bool recommend_reads_attributes(const struct recommend_flow *flow)
{
    const struct recommend_plan *plan = &flow->plan;
    const struct recommend_preferences *preferences = flow->persona.preferences;
    struct filter_cost request = {0};
    filter_cost_add(&request, flow->rules.request_filter);
    return request.attributes || (preferences != NULL && preferences->cost.attributes) ||
           (plan->merchandising != NULL && plan->merchandising->item_cost.attributes) ||
           (plan->diversity == RECOMMEND_DIVERSITY_ATTRIBUTE &&
            plan->diversity_group_items_max > 0);
}

/* NULL if the candidate needs no match. A name needs one only if a pin may show it. */
static const struct inventory_sku *match_sku(const struct recommend_flow *flow,
                                             uint32_t place)
{
    const struct inventory_availability *stock = flow->candidates[place].stock;
    return stock != NULL && (place >= flow->name_count || flow->rules.has_pins)
               ? stock->sku
               : NULL;
}

static uint64_t match_work(const struct recommend_flow *flow, struct filter_cost cost,
                           uint32_t place)
{
    const struct inventory_sku *sku = cost.tests > 0 ? match_sku(flow, place) : NULL;
    return sku != NULL ? filter_sku_work(cost, sku) : 0;
}

/* False past the arena's limit. */
static bool match_make(struct recommend_flow *flow, struct rule_cache *cache,
                       struct recommend_candidate *candidate)
{
    const struct recommend_plan *plan = &flow->plan;
    const struct inventory_sku *sku = candidate->stock->sku;
    struct recommend_match *out = &candidate->match;
    uint16_t rules[RULES_MAX];
    bool offered = recommend_candidate_offered(flow, candidate);
    out->passes =
        offered && (plan->filter == NULL || plan->filter(plan->filter_context, sku));
    /* Given items are shown even if they do not pass. */
    if (flow->persona.preferences != NULL && (out->passes || plan->given_count > 0)) {
        out->favours =
            recommend_preferences_favours(flow->persona.preferences, sku, out->passes);
    }
    if (!out->passes || flow->rules.rules == NULL) {
        return true;
    }
    visit_set_stock(&flow->visit, candidate->stock->available);
    const struct rule_match match = {plan->merchandising, &flow->rules.selected,
                                     &flow->visit, candidate->sku_hash, sku};
    out->rule_count = (uint16_t)rule_cache_match(cache, &match, rules);
    if (out->rule_count > 0) {
        out->rules = arena_copy(flow->arena, rules, out->rule_count * sizeof *rules);
    }
    return out->rule_count == 0 || out->rules != NULL;
}

static bool match_slice(struct recommend_flow *flow)
{
    const struct filter_cost cost =
        flow->paused ? match_cost(flow) : (struct filter_cost){0};
    struct rule_cache *cache = flow->paused ? NULL : flow->tables.rule_cache;
    for (uint64_t work = 0; work < FILTER_SLICE_WORK && !flow->work_failed &&
                            flow->candidate_match < flow->candidate_next;) {
        uint32_t place = flow->candidate_match++;
        work += match_work(flow, cost, place);
        flow->work_failed = match_sku(flow, place) != NULL &&
                            !match_make(flow, cache, &flow->candidates[place]);
    }
    return flow->work_failed || flow->candidate_match == flow->candidate_next;
}

bool recommend_match_begin(struct recommend_flow *flow)
{
    if (flow->candidate_match == flow->candidate_next) {
        return false;
    }
    recommend_work_begin(flow, RECOMMEND_WORK_MATCH);
    return true;
}

/* --- All work -------------------------------------------------------------------------- */

static bool work_is_costly(const struct recommend_flow *flow)
{
    if (flow->work == RECOMMEND_WORK_PERSONA) {
        return recommend_persona_events(flow) * WORK_PER_MERGED_EVENT > FILTER_SLICE_WORK;
    }
    if (flow->work == RECOMMEND_WORK_SHOPPER) {
        return segments_work(flow->plan.merchandising, flow->facts) > FILTER_SLICE_WORK;
    }
    const struct filter_cost cost = match_cost(flow);
    uint64_t work = 0;
    for (uint32_t i = flow->candidate_match;
         cost.tests > 0 && i < flow->candidate_next && work <= FILTER_SLICE_WORK; i++) {
        work += match_work(flow, cost, i);
    }
    return work > FILTER_SLICE_WORK;
}

/* All of it, unless the flow is paused. */
static bool work_slice(struct recommend_flow *flow)
{
    switch (flow->work) {
    case RECOMMEND_WORK_PERSONA:
        flow->work_failed = !recommend_persona_close(flow);
        return true;
    case RECOMMEND_WORK_SHOPPER:
        flow->work_failed = !recommend_segments_close(flow);
        recommend_rules_begin(flow);
        return true;
    case RECOMMEND_WORK_MATCH:
        return match_slice(flow);
    case RECOMMEND_WORK_NONE:
        break;
    }
    UNREACHABLE();
}

void recommend_work_begin(struct recommend_flow *flow, enum recommend_work work)
{
    flow->work = work;
    flow->paused = flow->tables.offloads && work_is_costly(flow);
    if (!flow->paused) {
        (void)work_slice(flow);
    }
}

bool recommend_flow_paused(const struct recommend_flow *flow)
{
    return flow->paused;
}

bool recommend_flow_work(struct recommend_flow *flow, struct arena *arena)
{
    struct arena *own = flow->arena;
    ASSERT(flow->paused);
    flow->arena = arena;
    bool done = work_slice(flow);
    flow->arena = own;
    return done;
}
