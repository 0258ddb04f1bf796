/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/targeting.h"

#include "shard/merchandising/document.h"
#include "shard/merchandising/experiments.h"
#include "shard/merchandising/price_lists.h"
#include "shard/merchandising/segment.h"

static bool rule_fits(const struct stage_history *history,
                      const struct recommend_plan *plan, const struct rule *rule)
{
    if (rule->action == RULE_CAP) {
        return (!plan->only_exclusions || stage_fills_slots(plan)) && !plan->is_search &&
               (history->consents || history->impressions.count > 0);
    }
    if (plan->only_exclusions || plan_is_sorted(plan)) {
        return rule->action == RULE_EXCLUDE;
    }
    return rule->action != RULE_PIN || rule->position <= plan->count ||
           plan->listing.page_size > 0;
}

/* Whether it matches for some shopper. */
static bool targeting_may_match(const struct targeting *targeting,
                                const struct visit *visit)
{
    return schedule_matches(&targeting->schedule, visit) &&
           ((filter_measure(targeting->when).facts &
             condition_facts_of(CONDITION_SHOPPER)) != 0 ||
            condition_match(targeting->when, visit, NULL));
}

/* `restricted` is the visit that decides exclusions and caps; NULL: nothing could be read of the shopper. */
static bool rule_applies(const struct rule *rule, const struct visit *visit,
                         const struct visit *restricted)
{
    if (rule->action == RULE_CAP && restricted != NULL) {
        return targeting_matches(&rule->targeting, restricted);
    }
    if (rule->action != RULE_EXCLUDE) {
        return targeting_matches(&rule->targeting, visit);
    }
    return restricted != NULL ? targeting_matches(&rule->targeting, restricted)
                              : targeting_may_match(&rule->targeting, visit);
}

static void targeting_select(struct stage_targeting *self,
                             const struct recommend_plan *plan,
                             const struct visit *restricted)
{
    const struct rules *rules = plan->merchandising->rules;
    const struct rule_set *set =
        rules_of_placement(plan->merchandising, plan->placement->name);
    for (uint32_t i = 0; (i = rule_set_next(rules, set, i)) < rules->count; i++) {
        const struct rule *rule = &rules->entries[i];
        if (!rule_fits(self->history, plan, rule) ||
            !rule_applies(rule, &self->visit, restricted)) {
            continue;
        }
        rule_set_add(&self->selected, i);
        self->rules = rules;
        self->has_pins |= rule->action == RULE_PIN;
        if (rule->action == RULE_PIN && rule->position > plan->count) {
            self->plan->count =
                rule->position; /* or an earlier page would show its item too */
        }
        self->has_caps |= rule->action == RULE_CAP;
        self->reorders |= rule->action == RULE_BOOST || rule->action == RULE_BURY ||
                          (rule->action == RULE_PIN && rule->sku_id_count == 0);
        self->personal |=
            rule->action == RULE_CAP
                ? self->history->read && self->history->impressions.count > 0
                : rule->targeting.personal && self->visit.shopper_known;
    }
}

/* The newest that were read; NULL if there are none, or if they lack a linked visitor. */
static const struct facts *targeting_facts(const struct stage_targeting *self)
{
    const struct facts *facts =
        self->history->facts != NULL ? self->history->facts : self->fallback->facts;
    return facts != NULL && facts->digest == NULL ? facts : NULL;
}

static enum status targeting_prepare_cover(struct stage_targeting *self,
                                           const struct stage_env *env)
{
    const struct recommend_plan *plan = env->plan;
    uint64_t *places = NULL;
    TRY(STAGE_NEW(env, places, plan->location_count));
    for (uint32_t i = 0; i < plan->location_count; i++) {
        places[i] = demand_place(plan->location_ids[i]);
    }
    self->visit.places = (struct demand_places){
        places, hash_list_sort(places, plan->location_count).count};
    if (!plan->only_exclusions && !plan_is_sorted(plan)) {
        self->steering = steering_of(plan->merchandising, plan->placement->name);
        self->reorders |= self->steering != NULL;
    }
    return STATUS_OK;
}

/* Those that will price the items of the response. */
static void targeting_open_offers(struct stage_targeting *self,
                                  const struct stage_env *env)
{
    const struct recommend_plan *plan = env->plan;
    const struct promotions *promotions = plan->merchandising->promotions;
    const struct promotion_set withheld = experiments_withheld(
        plan->merchandising, self->preferences->context->variant_key, env->wall_ms);
    self->promotions = promotions;
    self->offers = promotions_open(promotions, &self->visit, plan->is_customer);
    promotion_set_subtract(&self->offers, &withheld);
    promotion_set_subtract(&self->offers, &promotions->with_code);
    promotion_set_subtract(&self->offers, &promotions->not_advertised);
    promotion_set_subtract(&self->offers, plan->exhausted != NULL ? plan->exhausted
                                                                  : &promotions->limited);
}

static enum status targeting_evaluate(struct stage_targeting *self,
                                      const struct stage_env *env)
{
    const struct merchandising *document = env->plan->merchandising;
    const struct facts *facts = self->history->facts;
    visit_init(&self->visit, document, &env->plan->context, env->wall_ms);
    if ((document->facts_used >> FACT_STOCK_COVER & 1) != 0) {
        TRY(targeting_prepare_cover(self, env));
    }
    if (self->history->consents && context_facts_wanted(env->plan) != 0) {
        self->facts_missing = facts == NULL || facts->digest != NULL;
        if (!self->facts_missing &&
            segments_visit(document, facts, env->arena, &self->visit) != STATUS_OK) {
            return STATUS_TOO_LARGE;
        }
    } else if (facts != NULL && facts->withdrawn) {
        TRY(segments_visit(document, facts, env->arena, &self->visit));
    }
    const struct visit *restricted = &self->visit;
    struct visit last_known;
    if (document->rules != NULL && context_facts_wanted(env->plan) != 0 &&
        (self->facts_missing || self->history->personal == RECOMMEND_PERSONAL_LATE)) {
        facts = targeting_facts(self);
        last_known = self->visit;
        restricted = facts != NULL ? &last_known : NULL;
        if (facts != NULL &&
            segments_visit(document, facts, env->arena, &last_known) != STATUS_OK) {
            return STATUS_TOO_LARGE;
        }
    }
    if (document->rules != NULL) {
        targeting_select(self, env->plan, restricted);
    }
    if (document->promotions != NULL && plan_reads_offers(env->plan)) {
        targeting_open_offers(self, env);
    }
    if (self->rules != NULL || self->promotions != NULL) {
        self->cost = document->item_cost;
    }
    self->reads_attributes = document->item_cost.attributes;
    return price_lists_scope(&self->visit, env->arena, &self->plan->prices);
}

static enum status targeting_start(void *stage, struct stage_env *env)
{
    struct stage_targeting *self = stage;
    const struct stage_preferences *preferences = self->preferences;
    const struct recommend_plan *plan = env->plan;
    if (plan->merchandising != NULL) {
        TRY(targeting_evaluate(self, env));
    } else {
        self->plan->prices = (struct price_scope){.now_ms = env->wall_ms};
        memcpy(self->plan->prices.currency, plan->context.currency, 3);
    }
    self->explores = plan->placement->explored_count > 0 &&
                     plan->placement->explored[0] <= plan->count &&
                     plan->given_count == 0 && !plan->is_search &&
                     !plan->only_exclusions && !plan->degraded &&
                     !stage_fills_slots(plan);
    self->has_pins |= self->explores;
    /* Given items that fail a preference are not dropped, but reordered to the end. */
    self->reorders |=
        preferences->boosts != 0 || (preferences->count > 0 && plan->given_count > 0);
    filter_cost_add(&self->cost, preferences->filter_text);
    filter_cost_add(&self->cost, plan->offer_filter_text);
    self->cost.tests += preferences->cost.tests;
    self->cost.searches += preferences->cost.searches;
    self->reads_attributes |= self->cost.attributes || plan->attribute_count > 0 ||
                              preferences->cost.attributes ||
                              (plan->diversity == RECOMMEND_DIVERSITY_ATTRIBUTE &&
                               plan->diversity_group_items_max > 0);
    return STATUS_OK;
}

static bool targeting_costly(const void *stage, const struct stage_env *env)
{
    const struct stage_targeting *self = stage;
    return segments_work(env->plan->merchandising, targeting_facts(self)) >
           FILTER_SLICE_WORK;
}

const struct stage_ops stage_targeting_ops = {.start = targeting_start,
                                              .costly = targeting_costly};
