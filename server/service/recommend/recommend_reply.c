/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/recommend/recommend_reply.h"

#include "server/service/call/service_private.h"
#include "server/service/explain/answer_memory.h"
#include "server/service/explain/answer_record.h"
#include "server/service/explain/erasures.h"
#include "server/service/explain/rule_effects.h"
#include "server/service/recommend/recommend_listing.h"
#include "server/service/recommend/recommend_price.h"
#include "shard/base/assert.h"
#include "shard/merchandising/experiments.h"

/* --- Items -------------------------------------------------------------------------- */

static Souk__V1__Reason *recommend_reason(struct reply *reply,
                                          Souk__V1__RecommendedItem *message)
{
    REPLY_BEGIN(reply, reason, Reason, reason);
    message->reasons[message->n_reasons++] = reason;
    return reason;
}

/* As the request spells it. */
static char *recommend_location(const struct recommend_flow *flow, uint64_t place,
                                struct reply *reply)
{
    for (uint32_t i = 0; i < flow->plan.place_count; i++) {
        if (flow->plan.places[i].place == place) {
            return reply_text(reply, flow->plan.places[i].location_id);
        }
    }
    UNREACHABLE();
}

static void recommend_reasons(const struct recommend_flow *flow,
                              const struct recommend_shown *shown,
                              Souk__V1__RecommendedItem *message, struct reply *reply)
{
    const struct recommend_ranked_item *item = shown->item;
    message->reasons =
        reply_alloc(reply, (item->reason_count + shown->verdict.rule_count +
                            flow->preferences.count + 2) *
                               sizeof *message->reasons);
    if (shown->verdict.pinned && shown->fallback) {
        return; /* it is no substitute for something closer */
    }
    for (uint32_t i = 0; i < item->reason_count && !reply->failed; i++) {
        const struct recommend_reason *why = &item->reasons[i];
        Souk__V1__Reason *reason = recommend_reason(reply, message);
        if (reason == NULL) {
            return;
        }
        reason->kind = (Souk__V1__ReasonKind)why->kind;
        reason->evidence_count = why->evidence_count;
        reason->weight = why->weight;
        reason->at_least =
            recommend_flow_at_least(flow, why) || (shown->left_out >> i & 1) != 0;
        reason->fallback = shown->fallback;
        if (why->related_sku_hash != 0) {
            reason->related_sku_id =
                reply_text(reply, recommend_flow_sku_id(flow, why->related_sku_hash));
            const struct stock_item *seed =
                flow->plan.by_product
                    ? stock_reference(&flow->stock,
                                      seeds_sku(&flow->seeds, why->related_sku_hash))
                    : NULL;
            if (seed != NULL && seed->sku != NULL) {
                reason->related_product_id = reply_text(reply, seed->sku->product_id);
            }
        }
        if (why->place != 0) {
            reason->location_id = recommend_location(flow, why->place, reply);
        }
    }
}

/* Out of the catalogue, since nothing else can be had: nobody is known to want it. */
static void recommend_no_evidence(Souk__V1__RecommendedItem *message, struct reply *reply)
{
    Souk__V1__Reason *reason;
    if (message->n_reasons > 0 || reply->failed) {
        return;
    }
    reason = recommend_reason(reply, message);
    if (reason != NULL) {
        reason->kind = SOUK__V1__REASON_KIND__REASON_KIND_POPULAR;
        reason->weight = 1;
        reason->fallback = true;
    }
}

static Souk__V1__Reason *recommend_rule_reason(const struct rule *rule, double weight,
                                               struct reply *reply)
{
    REPLY_BEGIN(reply, reason, Reason, reason);
    reason->kind = (Souk__V1__ReasonKind)rule->action;
    reason->rule = reply_text(reply, rule->name);
    reason->weight = weight;
    return reason;
}

/* Items share one message per rule, in `by_rule`: 200 items can each match 1,000 rules. */
static void recommend_rule_reasons(const struct recommend_flow *flow,
                                   const struct recommend_shown *shown,
                                   Souk__V1__Reason **by_rule,
                                   Souk__V1__RecommendedItem *message,
                                   struct reply *reply)
{
    for (uint32_t i = 0; i < shown->verdict.rule_count && !reply->failed; i++) {
        const uint16_t index = shown->verdict.rules[i];
        const struct rule *rule = &flow->targeting.rules->entries[index];
        if (!rule_acted(rule, &shown->verdict)) {
            continue;
        }
        const bool sole_cause = shown->verdict.pinned && message->n_reasons == 0;
        if (!sole_cause && by_rule[index] == NULL) {
            by_rule[index] = recommend_rule_reason(rule, 0, reply);
        }
        message->reasons[message->n_reasons++] =
            sole_cause ? recommend_rule_reason(rule, 1, reply) : by_rule[index];
    }
}

/* It has no count: a storefront may not know how fast a SKU sells. */
static void recommend_placement_reason(const struct recommend_verdict *verdict,
                                       Souk__V1__RecommendedItem *message,
                                       struct reply *reply)
{
    Souk__V1__Reason *reason =
        (verdict->steered != 0 || verdict->explored > 0) && !reply->failed
            ? recommend_reason(reply, message)
            : NULL;
    if (reason != NULL) {
        reason->kind =
            verdict->explored > 0  ? SOUK__V1__REASON_KIND__REASON_KIND_EXPLORATION
            : verdict->steered > 0 ? SOUK__V1__REASON_KIND__REASON_KIND_OVERSTOCKED
                                   : SOUK__V1__REASON_KIND__REASON_KIND_SELLING_OUT;
    }
}

static void recommend_preference_reasons(const struct stage_preferences *preferences,
                                         uint32_t favours,
                                         Souk__V1__RecommendedItem *message,
                                         struct reply *reply)
{
    for (uint32_t i = 0; i < preferences->count && !reply->failed; i++) {
        const struct recommend_preference *each = &preferences->entries[i];
        Souk__V1__Reason *reason =
            (favours >> i & 1) != 0 ? recommend_reason(reply, message) : NULL;
        if (reason != NULL) {
            reason->kind = SOUK__V1__REASON_KIND__REASON_KIND_PREFERRED;
            reason->rule = reply_text(reply, each->name);
        }
    }
}

static void recommend_item_stock(const struct recommend_flow *flow,
                                 const struct recommend_shown *shown,
                                 Souk__V1__RecommendedItem *message, struct reply *reply)
{
    const struct shard_range *range =
        shard_map_range(flow->plan.map, SHARD_MAP_SKU, shown->shard);
    const struct replica_stamp stamp = {.shard_id = range->shard_id,
                                        .range_epoch = shown->reply->range_epoch,
                                        .log_index = shown->reply->applied_index,
                                        .log_time_ms = shown->reply->log_time_ms,
                                        .by_follower = shown->reply->by_follower};
    message->stock = reply_item_stock(reply, shown->stock->available, &stamp);
    message->sku_id = reply_text(reply, shown->stock->sku->sku_id);
    message->name = reply_text(reply, shown->stock->sku->name);
    message->price = reply_money(reply, &shown->stock->sku->price);
}

static Souk__V1__RecommendedItem *recommend_item(const struct recommend_run *run,
                                                 uint32_t place,
                                                 Souk__V1__Reason **by_rule,
                                                 struct reply *reply)
{
    const struct recommend_flow *flow = &run->flow;
    const struct recommend_shown *shown = &flow->answer.items[place];
    REPLY_BEGIN(reply, message, RecommendedItem, recommended_item);
    message->rank = flow->plan.listing.offset + place + 1;
    message->score = shown->score;
    message->partial_match = listing_is_partial(&flow->listing, shown->item->sku_hash);
    if (shown->stock != NULL && shown->stock->sku != NULL) {
        recommend_item_stock(flow, shown, message, reply);
        recommend_listing_item(&flow->plan, shown->stock->sku, reply, message);
        recommend_price_reply(run, place, reply, message);
    }
    recommend_reasons(flow, shown, message, reply);
    if (flow->plan.given_count == 0 && !shown->verdict.pinned) {
        recommend_no_evidence(message, reply);
    }
    recommend_placement_reason(&shown->verdict, message, reply);
    recommend_rule_reasons(flow, shown, by_rule, message, reply);
    if (shown->favours != 0) {
        recommend_preference_reasons(&flow->preferences, shown->favours, message, reply);
    }
    return message;
}

/* The caller's own spelling of a given SKU that nobody knows, or whose owner is late. */
static char *recommend_given_id(const struct recommend_run *run, uint64_t sku_hash)
{
    const Souk__V1__RankItemsRequest *request = run->request;
    for (uint32_t i = 0; i < run->plan.given_count; i++) {
        if (run->plan.given[i] == sku_hash) {
            return request->sku_ids[i];
        }
    }
    UNREACHABLE();
}

static Souk__V1__RecommendedItem **recommend_reply_items(const struct recommend_run *run,
                                                         struct reply *reply)
{
    if (run->items != NULL) {
        return run->items;
    }
    Souk__V1__RecommendedItem **items =
        reply_alloc(reply, (run->flow.answer.count + 1) * sizeof *items);
    const struct rules *rules = run->flow.targeting.rules;
    Souk__V1__Reason **by_rule =
        reply_alloc(reply, (rules != NULL ? rules->count + 1 : 1) * sizeof *by_rule);
    for (uint32_t i = 0; i < run->flow.answer.count && !reply->failed; i++) {
        items[i] = recommend_item(run, i, by_rule, reply);
        if (items[i] != NULL && items[i]->sku_id[0] == '\0' &&
            run->plan.given_count > 0) {
            items[i]->sku_id =
                recommend_given_id(run, run->flow.answer.items[i].item->sku_hash);
        }
    }
    return items;
}

void recommend_reply_prepare(struct recommend_run *run, struct reply *reply)
{
    run->items = recommend_reply_items(run, reply);
    const struct rule_effects effects = rule_effects_of(&run->flow, reply);
    if (!reply->failed) {
        run->record = answer_record_new(&run->flow, run->items, run->flow.answer.count,
                                        &effects, service_now().monotonic_us);
    }
}

static Souk__V1__RankedItem *recommend_ranked(const struct recommend_run *run,
                                              uint32_t place,
                                              Souk__V1__RecommendedItem *item,
                                              struct reply *reply)
{
    const struct recommend_shown *shown = &run->flow.answer.items[place];
    REPLY_BEGIN(reply, message, RankedItem, ranked_item);
    message->item = item;
    message->found = shown->stock != NULL && shown->stock->found;
    message->sellable = shown->sellable;
    return message;
}

/* --- Answers ----------------------------------------------------------------------- */

/* Personal data was used, so consent to that was needed. */
static bool recommend_consent(const struct recommend_run *run)
{
    return (run->flow.answer.personal == RECOMMEND_PERSONAL_USED &&
            run->plan.has_actor) ||
           recommend_price_personalized(run);
}

Souk__V1__ExperimentAssignment *recommend_reply_trial(const struct recommend_trial *trial,
                                                      struct reply *reply)
{
    Souk__V1__ExperimentAssignment *message =
        trial->arm != NULL ? reply_alloc(reply, sizeof *message) : NULL;
    if (message != NULL) {
        souk__v1__experiment_assignment__init(message);
        message->experiment = reply_string(reply, trial->experiment->name);
        message->variant = reply_string(reply, trial->arm->name);
    }
    return message;
}

/* Names the answer and has it remembered under that name. */
static char *recommend_remember(struct recommend_run *run,
                                Souk__V1__RecommendedItem *const *items, size_t count,
                                const struct rule_effects *effects, struct reply *reply)
{
    struct answer_ring *ring = answer_memory_ring(run->edge.service->answers, run->home);
    char text[UUID_TEXT_BYTES + 1];
    struct answer_head *head;
    struct rng rng;
    struct answer_id id;
    rng_init(&rng, service_nonce());
    id = answer_ring_name(ring, &rng, run->flow.env.wall_ms,
                          assignment_tag(run->plan.placement_name));
    answer_id_format(&id, text);
    bool erasable = !run->plan.has_actor ||
                    erasures_heard(run->edge.service->erasures, run->flow.plan.actor);
    if (erasable && answer_ring_keeps(ring) && !reply->failed) {
        head = run->record != NULL ? run->record
                                   : answer_record_new(&run->flow, items, count, effects,
                                                       service_now().monotonic_us);
        run->record = NULL;
        head->id = id;
        answer_ring_put(ring, head);
    }
    return reply_text(reply, slice_of(text, UUID_TEXT_BYTES));
}

void recommend_reply_answer(struct recommend_run *run, struct reply *reply,
                            Souk__V1__RecommendResponse *answer)
{
    const struct recommend_flow *flow = &run->flow;
    answer->items = recommend_reply_items(run, reply);
    answer->n_items = reply->failed ? 0 : flow->answer.count;
    recommend_listing_reply(flow, reply, answer);
    answer->relevance_loss = steered_loss(flow->verdicts.steered);
    answer->coverage = recommend_reply_coverage(
        reply, &flow->coverage, flow->plan.missing_ranges_only, flow->env.wall_ms);
    answer->consent_used =
        recommend_reply_consent(recommend_consent(run), &answer->n_consent_used);
    answer->answer_time = reply_time(reply, flow->env.wall_ms);
    answer->degraded = flow->seeds.degraded;
    const struct rule_effects effects = rule_effects_of(flow, reply);
    answer->merchandising_version = effects.version;
    answer->experiment = recommend_reply_trial(&flow->enrollment.trial, reply);
    answer->rules = rule_effects_reply(&effects, reply, &answer->n_rules);
    answer->answer_id =
        recommend_remember(run, answer->items, answer->n_items, &effects, reply);
}

void recommend_reply_rank(struct recommend_run *run, struct reply *reply,
                          Souk__V1__RankItemsResponse *answer)
{
    const struct recommend_flow *flow = &run->flow;
    Souk__V1__RecommendedItem **items = recommend_reply_items(run, reply);
    REPLY_EACH(reply, answer, items, flow->answer.count,
               recommend_ranked(run, i, items[i], reply));
    answer->coverage = recommend_reply_coverage(
        reply, &flow->coverage, flow->plan.missing_ranges_only, flow->env.wall_ms);
    answer->consent_used =
        recommend_reply_consent(recommend_consent(run), &answer->n_consent_used);
    answer->answer_time = reply_time(reply, flow->env.wall_ms);
    answer->degraded = flow->seeds.degraded;
    const struct rule_effects effects = rule_effects_of(flow, reply);
    answer->merchandising_version = effects.version;
    answer->experiment = recommend_reply_trial(&flow->enrollment.trial, reply);
    answer->rules = rule_effects_reply(&effects, reply, &answer->n_rules);
    answer->answer_id = recommend_remember(run, items, answer->n_items, &effects, reply);
}

/* --- Whether there is one ------------------------------------------------------------ */

/* In which nothing can be in stock. What happened there may be asked for all the same. */
static enum status recommend_check_places(const struct recommend_run *run,
                                          struct problem *problem)
{
    uint32_t i = 0;
    if (run->flow.location_missing.size == 0 || run->plan.stock == RECOMMEND_STOCK_NONE) {
        return STATUS_OK;
    }
    while (i < run->plan.location_count &&
           !slice_equal(run->plan.location_ids[i], run->flow.location_missing)) {
        i++;
    }
    return problem_set(problem, STATUS_NOT_FOUND, FIELD_PATH("stock.location_ids[%u]", i),
                       "there is no location '%.*s'; ListLocations has those there are",
                       (int)(run->flow.location_missing.size < 64
                                 ? run->flow.location_missing.size
                                 : 64),
                       (const char *)run->flow.location_missing.data);
}

static enum status recommend_check_channel(const struct recommend_run *run,
                                           struct problem *problem)
{
    struct slice channel = run->plan.demand.channel;
    if (!run->flow.channel_unserved || run->plan.stock == RECOMMEND_STOCK_NONE) {
        return STATUS_OK;
    }
    return problem_set(problem, STATUS_NOT_FOUND, "stock.channel",
                       "no location serves the channel '%.*s'; ListLocations shows the "
                       "channels of each",
                       (int)(channel.size < 64 ? channel.size : 64),
                       (const char *)channel.data);
}

enum status recommend_check(const struct recommend_run *run, struct problem *problem)
{
    const struct recommend_flow *flow = &run->flow;
    if (flow->status == STATUS_COVERAGE_BELOW_MINIMUM) {
        return problem_set(problem, flow->status, "budget.min_coverage",
                           "%.1f%% of the key space answered in time; ask again, or with "
                           "a longer budget",
                           coverage_fraction(&flow->coverage) * 100.0);
    }
    if (flow->status != STATUS_OK) {
        return check_failed(problem, "", flow->status);
    }
    TRY(recommend_check_places(run, problem));
    TRY(recommend_check_channel(run, problem));
    for (enum shard_map_table table = SHARD_MAP_SKU; table <= SHARD_MAP_CUSTOMER;
         table++) {
        for (unsigned i = 0; i < shard_map_count(flow->plan.map, table); i++) {
            const struct replica_stamp stamp = {
                .shard_id = shard_map_range(flow->plan.map, table, i)->shard_id,
                .log_index = flow->coverage.ranges[table][i].applied_index};
            if (flow->coverage.ranges[table][i].outcome == COVERAGE_COMPLETE) {
                TRY(edge_check_seen(&run->edge, &stamp, problem));
            }
        }
    }
    return STATUS_OK;
}

unsigned recommend_stamps(const struct recommend_run *run,
                          struct replica_stamp stamps[static SESSION_TOKEN_SHARDS_MAX])
{
    const struct coverage *coverage = &run->flow.coverage;
    unsigned count = 0;
    for (enum shard_map_table table = SHARD_MAP_SKU; table <= SHARD_MAP_CUSTOMER;
         table++) {
        for (unsigned i = 0; i < shard_map_count(coverage->map, table) &&
                             count < SESSION_TOKEN_SHARDS_MAX;
             i++) {
            if (coverage->ranges[table][i].outcome == COVERAGE_COMPLETE) {
                stamps[count++] = (struct replica_stamp){
                    .shard_id = shard_map_range(coverage->map, table, i)->shard_id,
                    .log_index = coverage->ranges[table][i].applied_index};
            }
        }
    }
    return count;
}

bool recommend_responds(struct recommend_run *run)
{
    struct problem problem;
    if (run->outlasted_split ||
        (run->met_split && service_newest(run->edge.service) != run->edge.service)) {
        rpc_call_again(run->edge.rpc);
        return false;
    }
    if (recommend_check(run, &problem) != STATUS_OK) {
        edge_fail(&run->edge, &problem);
        return false;
    }
    return true;
}
