/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/flow.h"

#include <stddef.h>

#include "server/pipeline/schedule.h"
#include "shard/base/assert.h"

static const struct stage_row {
    const struct stage_ops *ops;
    size_t offset;
    enum stage_group group;
    enum recommend_phase phase;
} stage_rows[STAGES] = {
#define STAGE_ROW(name, group, phase, inputs)                                            \
    {&stage_##name##_ops, offsetof(struct recommend_flow, name), GROUP_##group,          \
     RECOMMEND_##phase},
    STAGE_TABLE(STAGE_ROW, STAGE_NO_INPUT)
#undef STAGE_ROW
};

static void flow_connect(struct recommend_flow *flow)
{
#define STAGE_INPUT(name)                                                                \
    _Static_assert(offsetof(struct recommend_flow, name) < OWN_OFFSET,                   \
                   #name " runs later");                                                 \
    stage->name = &flow->name;
#define STAGE_CONNECT(name, group, phase, inputs)                                        \
    {                                                                                    \
        enum {                                                                           \
            OWN_OFFSET = offsetof(struct recommend_flow, name)                           \
        };                                                                               \
        struct stage_##name *stage = &flow->name;                                        \
        inputs                                                                           \
    }
    STAGE_TABLE(STAGE_CONNECT, STAGE_INPUT)
#undef STAGE_CONNECT
#undef STAGE_INPUT
}

static void *flow_stage(struct recommend_flow *flow)
{
    return (char *)flow + stage_rows[flow->stage].offset;
}

const char *recommend_phase_text(enum recommend_phase phase)
{
    static const char *const texts[] = {
#define RECOMMEND_PHASE_TEXT(name, text) [RECOMMEND_##name] = (text),
        RECOMMEND_PHASE_TABLE(RECOMMEND_PHASE_TEXT)
#undef RECOMMEND_PHASE_TEXT
    };
    ASSERT(phase < RECOMMEND_PHASES);
    return texts[phase];
}

/* --- Rounds ---------------------------------------------------------------------------- */

static void flow_begin_round(struct recommend_flow *flow, enum recommend_phase phase)
{
    budget_begin_round(&flow->budget, phase, flow->tier.first == 0);
    flow->round++;
    flow->asks_stamped = flow->asks_sent = flow->asks_open = 0;
}

/* Without the only SKU shard the answer is empty, so giving up on it early gains nothing. */
static bool flow_depends_on(const struct recommend_flow *flow,
                            const struct recommend_ask *ask)
{
    return ask->table == SHARD_MAP_SKU && !ask->scans && flow->tier.end > 0 &&
           flow->selection.list.count == 0 &&
           shard_map_count(flow->plan.map, SHARD_MAP_SKU) == 1;
}

static uint64_t flow_ask_end_us(const struct recommend_flow *flow,
                                const struct recommend_ask *ask)
{
    const struct budget *budget = &flow->budget;
    const uint64_t last_us = budget->soft_us + budget->grace_used_us;
    return flow_depends_on(flow, ask) && last_us > budget->round_end_us
               ? last_us
               : budget->round_end_us;
}

/* Shards get the grace period in any case, since the flow may yet decide to use it. */
static void flow_stamp_asks(struct recommend_flow *flow)
{
    for (; flow->asks_stamped < flow->env.round.count; flow->asks_stamped++) {
        struct recommend_ask *ask = &flow->env.round.asks[flow->asks_stamped];
        ask->round = flow->round;
        ask->asked_us = flow->budget.now_us;
        ask->deadline_us = flow_ask_end_us(flow, ask) + flow->budget.grace_unused_us;
        flow->budget.slices += ask->eligibility != NULL;
        flow->asks_open++;
        if (ask->kind != RECOMMEND_CONTEXT) {
            coverage_ask(&flow->coverage, ask->table);
        }
    }
}

static void flow_note_slice(struct recommend_flow *flow,
                            const struct eligibility_slice *slice)
{
    flow->channel_unserved |= slice->channel_unserved;
    if (slice->location_missing > 0 &&
        slice->location_missing <= flow->plan.location_count) {
        flow->location_missing = flow->plan.location_ids[slice->location_missing - 1];
    }
}

/* Passes a reply or a timeout to the stage, and records its effect on coverage. */
static void flow_deliver(struct recommend_flow *flow, const struct recommend_ask *ask,
                         const struct recommend_reply *reply)
{
    struct coverage_range effect = {.outcome = coverage_outcome_of(reply->status),
                                    .applied_index = reply->applied_index,
                                    .log_time_ms = reply->log_time_ms,
                                    .elapsed_us = flow->budget.now_us - ask->asked_us};
    flow->env.round.answered[ask->slot] = true;
    flow->asks_open--;
    enum status status = stage_rows[flow->stage].ops->reply(flow_stage(flow), &flow->env,
                                                            ask, reply, &effect);
    if (status != STATUS_OK) {
        recommend_flow_abort(flow, status);
        return;
    }
    flow_stamp_asks(flow);
    /* A shard whose scan ran out of time is still asked for stock. */
    if (ask->scans && effect.outcome == COVERAGE_TIMED_OUT) {
        effect.outcome = COVERAGE_PARTIAL;
    }
    if (effect.outcome != COVERAGE_NONE) {
        coverage_note(&flow->coverage, ask->table, ask->shard, &effect);
    }
    if (reply->status == STATUS_OK && reply->eligible != NULL) {
        flow_note_slice(flow, reply->eligible);
    } else if (reply->status == STATUS_OK && reply->location_missing.size > 0) {
        flow->location_missing = reply->location_missing;
    }
}

/* A round that would end below min_coverage gets the grace period, from the first tier on. */
static bool flow_needs_grace(const struct recommend_flow *flow)
{
    const struct stage_round *round = &flow->env.round;
    double open = 0.0;
    if (flow->budget.grace_unused_us == 0 || flow->tier.end == 0) {
        return false;
    }
    for (uint32_t i = 0; i < round->count; i++) {
        if (!round->answered[i]) {
            open += shard_range_share(shard_map_range(
                flow->plan.map, round->asks[i].table, round->asks[i].shard));
        }
    }
    return coverage_fraction(&flow->coverage) - open < flow->plan.min_coverage;
}

/* --- The end --------------------------------------------------------------------------- */

static void flow_note_customers(struct recommend_flow *flow, uint64_t shards,
                                enum coverage_outcome outcome)
{
    for (; shards != 0; shards &= shards - 1) {
        coverage_ask(&flow->coverage, SHARD_MAP_CUSTOMER);
        coverage_note(&flow->coverage, SHARD_MAP_CUSTOMER,
                      (unsigned)__builtin_ctzll(shards),
                      &(struct coverage_range){.outcome = outcome});
    }
}

/* An answer that the budget cut short must say so, unless a SKU shard's failure explains it. */
static void flow_note_cut_short(struct recommend_flow *flow)
{
    const struct recommend_phase_report *phases = flow->budget.phases;
    unsigned shards = shard_map_count(flow->plan.map, SHARD_MAP_SKU);
    bool asked =
        phases[RECOMMEND_RANK].rounds > 0 || phases[RECOMMEND_CATALOGUE].rounds > 0;
    bool explained = flow->answer.count >= plan_page_size(&flow->plan);
    for (unsigned i = 0; i < shards; i++) {
        enum coverage_outcome outcome = flow->coverage.ranges[SHARD_MAP_SKU][i].outcome;
        explained |= outcome > COVERAGE_COMPLETE && outcome != COVERAGE_SKIPPED;
    }
    const struct coverage_range gap = {.outcome =
                                           asked ? COVERAGE_PARTIAL : COVERAGE_TIMED_OUT};
    for (unsigned i = 0; i < shards && !(asked && explained); i++) {
        coverage_ask(&flow->coverage, SHARD_MAP_SKU);
        coverage_note(&flow->coverage, SHARD_MAP_SKU, i, &gap);
    }
}

/* A seed whose list was not built in time is missing from every shard of its table. */
static void flow_note_unbuilt(struct recommend_flow *flow)
{
    const struct coverage_range partial = {.outcome = COVERAGE_PARTIAL};
    for (enum shard_map_table table = SHARD_MAP_SKU; table < SHARD_MAP_TABLES; table++) {
        for (unsigned i = 0;
             flow->lists.unbuilt[table] && i < shard_map_count(flow->plan.map, table);
             i++) {
            coverage_note(&flow->coverage, table, i, &partial);
        }
    }
}

/* Gaps in the actor's context are recorded last, so that their shards were still searched. */
static enum status flow_check_coverage(struct recommend_flow *flow)
{
    uint64_t missing = flow->history.missing_shards;
    if (flow->enrollment.trial.holdout && flow->plan.given_count == 0) {
        return STATUS_OK; /* its empty answer depends on no shard */
    }
    if (flow->targeting.facts_missing) {
        missing |= UINT64_C(1) << context_shard(&flow->plan, flow->plan.actor);
    }
    if (flow->cut_short) {
        flow_note_cut_short(flow);
    }
    flow_note_unbuilt(flow);
    if (flow->seeds.degraded) {
        flow_note_customers(
            flow,
            UINT64_MAX >> (64 - shard_map_count(flow->plan.map, SHARD_MAP_CUSTOMER)),
            COVERAGE_SHED);
    }
    flow_note_customers(flow, flow->tables.lacking, COVERAGE_STALE);
    flow_note_customers(flow, missing, COVERAGE_PARTIAL);
    return coverage_fraction(&flow->coverage) < flow->plan.min_coverage
               ? STATUS_COVERAGE_BELOW_MINIMUM
               : STATUS_OK;
}

void recommend_flow_abort(struct recommend_flow *flow, enum status status)
{
    if (!recommend_flow_done(flow)) {
        flow->status = status;
        flow->paused = false;
        flow_begin_round(flow, RECOMMEND_DONE);
    }
}

/* --- The loop -------------------------------------------------------------------------- */

static enum status flow_call(struct recommend_flow *flow, struct stage_env *env)
{
    const struct stage_ops *ops = stage_rows[flow->stage].ops;
    env->round.opened = env->yielded = false;
    enum status status = (flow->call == STAGE_CALL_START ? ops->start : ops->resume)(
        flow_stage(flow), env);
    flow->call = (env->round.opened || env->yielded) && ops->resume != NULL
                     ? STAGE_CALL_RESUME
                     : STAGE_CALL_NONE;
    return status;
}

uint32_t recommend_flow_work_done(const struct recommend_flow *flow)
{
    enum {
        ROUND = 2,
        SEEDS_PER_UNIT = 2,
        CANDIDATES_PER_UNIT = 64,
    };
    const struct recommend_phase_report *phases = flow->budget.phases;
    /* Lists are built for all later requests too, so their rounds are not charged to this one. */
    return (phases[RECOMMEND_SEARCH].rounds - flow->lists.rounds) *
               (ROUND + flow->seeds.count / SEEDS_PER_UNIT) +
           (phases[RECOMMEND_ELIGIBLE].rounds + phases[RECOMMEND_CATALOGUE].rounds) *
               ROUND +
           (flow->candidates.count + flow->batch.first + flow->batch.count) /
               CANDIDATES_PER_UNIT;
}

/* Candidates that were found are still checked, so scans stop first. */
static void flow_limit_work(struct recommend_flow *flow)
{
    enum {
        OFFSET_PER_WORK = 32, /* earlier pages are queued, and perhaps checked */
    };
    if (flow->plan.work_max != 0 &&
        recommend_flow_work_done(flow) >
            flow->plan.work_max + flow->plan.listing.offset / OFFSET_PER_WORK) {
        flow->budget.slices = BUDGET_SLICES_MAX;
        flow->budget.work_spent |= flow->stage == STAGE_selection;
    }
}

/* Calls the current stage, or moves to the next one if it has ended. */
static enum status flow_step(struct recommend_flow *flow)
{
    const struct stage_row *row = &stage_rows[flow->stage];
    flow_limit_work(flow);
    if (flow->call == STAGE_CALL_NONE) {
        if (flow->stage == STAGE_answer) {
            recommend_flow_abort(flow, flow_check_coverage(flow));
            return STATUS_OK;
        }
        if (row->group != GROUP_ON_DEMAND && row[1].group == row->group) {
            flow->stage++;
        } else {
            TRY(schedule_next(flow));
        }
        row = &stage_rows[flow->stage];
        flow->call = STAGE_CALL_START;
    }
    flow->env.late = budget_spent(&flow->budget);
    flow->env.now_us = flow->budget.now_us;
    flow->env.scan_spent = budget_scan_spent(&flow->budget);
    if (row->ops->costly != NULL && flow->tables.offloads &&
        row->ops->costly(flow_stage(flow), &flow->env)) {
        flow->paused = true;
        return STATUS_OK;
    }
    TRY(flow_call(flow, &flow->env));
    if (flow->env.round.opened) {
        flow_begin_round(flow, row->phase);
        flow_stamp_asks(flow);
    }
    return STATUS_OK;
}

static void flow_run(struct recommend_flow *flow)
{
    while (!recommend_flow_done(flow) && flow->asks_open == 0 && !flow->paused) {
        enum status status = flow_step(flow);
        if (status != STATUS_OK) {
            recommend_flow_abort(flow, status);
        }
    }
}

static void flow_check_plan(const struct recommend_plan *plan)
{
    ASSERT(plan->count > 0 && plan_page_size(plan) <= RECOMMEND_FLOW_COUNT_MAX);
    ASSERT(plan->given_count <= RECOMMEND_FLOW_GIVEN_MAX);
    ASSERT(plan->grace_us >= plan->soft_us);
    ASSERT(plan->placement != NULL && plan->placement->source_count > 0);
    ASSERT(plan->placement->source_count <= PLACEMENT_SOURCES_MAX);
    ASSERT(plan->walk.seeds_max >= 1 && plan->walk.seeds_max <= RECOMMEND_FLOW_SEEDS_MAX);
    ASSERT(plan->neighbours.clicks_max >= 1 &&
           plan->neighbours.clicks_max <= RECOMMEND_CLICKS_MAX);
    ASSERT(plan->arrivals.explored_percent <= 100);
    ASSERT(plan->bucket_count >= 1 && plan->bucket_count <= SHARD_MAP_VIRTUAL_BUCKETS);
}

void recommend_flow_start(struct recommend_flow *flow, const struct recommend_plan *plan,
                          const struct recommend_tables *tables, struct arena *arena,
                          struct moment now)
{
    flow_check_plan(plan);
    *flow = (struct recommend_flow){.plan = *plan,
                                    .tables = *tables,
                                    .env = {.plan = &flow->plan,
                                            .tables = &flow->tables,
                                            .coverage = &flow->coverage,
                                            .arena = arena,
                                            .wall_ms = now.wall_ms}};
    flow_connect(flow);
    budget_init(&flow->budget, plan, now.monotonic_us);
    if (!coverage_init(&flow->coverage, plan->map, arena)) {
        recommend_flow_abort(flow, STATUS_TOO_LARGE);
    }
    flow_run(flow);
}

const struct recommend_ask *recommend_flow_next(struct recommend_flow *flow)
{
    return flow->asks_sent < flow->asks_stamped ? &flow->env.round.asks[flow->asks_sent++]
                                                : NULL;
}

const struct recommend_ask *recommend_flow_next_alike(struct recommend_flow *flow,
                                                      uint32_t *out_count)
{
    const struct recommend_ask *first = recommend_flow_next(flow);
    for (*out_count = first != NULL; flow->asks_sent < flow->asks_stamped; ++*out_count) {
        const struct recommend_ask *ask = &flow->env.round.asks[flow->asks_sent];
        if (first == NULL || ask->kind != first->kind || ask->table != first->table ||
            ask->brief != first->brief || ask->scans != first->scans ||
            ask->sku_search != first->sku_search) {
            break;
        }
        flow->asks_sent++;
    }
    return first;
}

bool recommend_flow_scans(const struct recommend_flow *flow)
{
    return flow->asks_sent < flow->asks_stamped &&
           flow->env.round.asks[flow->asks_sent].scans;
}

bool recommend_flow_awaits(const struct recommend_flow *flow,
                           const struct recommend_ask *ask)
{
    return ask->round == flow->round && !flow->env.round.answered[ask->slot];
}

void recommend_flow_answer(struct recommend_flow *flow, const struct recommend_ask *ask,
                           const struct recommend_reply *reply, struct moment now)
{
    if (recommend_flow_awaits(flow, ask)) {
        flow->budget.now_us = now.monotonic_us;
        flow_deliver(flow, ask, reply);
        flow_run(flow);
    }
}

void recommend_flow_tick(struct recommend_flow *flow, struct moment now)
{
    const struct recommend_reply timeout = {.status = STATUS_OUTCOME_UNKNOWN};
    if (flow->asks_open == 0) {
        return;
    }
    flow->budget.now_us = now.monotonic_us;
    if (now.monotonic_us < recommend_flow_due(flow)) {
        return;
    }
    if (flow_needs_grace(flow)) {
        budget_use_grace(&flow->budget);
        return;
    }
    flow->asks_sent = flow->asks_stamped;
    for (uint32_t i = 0; flow->asks_open > 0; i++) {
        if (!flow->env.round.answered[i]) {
            flow_deliver(flow, &flow->env.round.asks[i], &timeout);
        }
    }
    flow_run(flow);
}

uint64_t recommend_flow_due(const struct recommend_flow *flow)
{
    const struct stage_round *round = &flow->env.round;
    for (uint32_t i = 0; i < flow->asks_stamped && flow->asks_open > 0; i++) {
        if (!round->answered[i] && flow_depends_on(flow, &round->asks[i])) {
            return flow_ask_end_us(flow, &round->asks[i]);
        }
    }
    return recommend_flow_done(flow) ? UINT64_MAX : flow->budget.round_end_us;
}

bool recommend_flow_paused(const struct recommend_flow *flow)
{
    return flow->paused;
}

bool recommend_flow_work(struct recommend_flow *flow, struct arena *arena)
{
    struct stage_env env = flow->env;
    ASSERT(flow->paused);
    env.arena = arena;
    env.tables = NULL;
    flow->work_status = flow_call(flow, &env);
    return flow->work_status != STATUS_OK || flow->call == STAGE_CALL_NONE;
}

void recommend_flow_resume(struct recommend_flow *flow, struct moment now)
{
    flow->paused = false;
    flow->budget.now_us = now.monotonic_us;
    if (flow->work_status != STATUS_OK) {
        recommend_flow_abort(flow, flow->work_status);
    }
    flow_run(flow);
}

bool recommend_flow_done(const struct recommend_flow *flow)
{
    return flow->budget.phase == RECOMMEND_DONE;
}

/* --- Reading the result ---------------------------------------------------------------- */

bool recommend_flow_at_least(const struct recommend_flow *flow,
                             const struct recommend_reason *reason)
{
    return reason->kind == RECOMMEND_REASON_BUY_AGAIN ||
                   reason->kind == RECOMMEND_REASON_RECENTLY_VIEWED
               ? flow->history.actions_truncated
               : search_sampled(&flow->search, flow->lists.seeds_sampled, reason);
}

struct slice recommend_flow_sku_id(const struct recommend_flow *flow, uint64_t sku_hash)
{
    const struct recommend_plan *plan = &flow->plan;
    const struct stock_batch *batch = &flow->stock.first;
    sku_hash = seeds_sku(&flow->seeds, sku_hash);
    for (uint32_t i = 0; i < batch->count; i++) {
        if (batch->items[i].sku_hash == sku_hash && batch->items[i].sku != NULL) {
            return batch->items[i].sku->sku_id;
        }
    }
    for (uint32_t i = 0; plan->session_item_ids != NULL && i < plan->session_item_count;
         i++) {
        if (plan->session_items[i] == sku_hash) {
            return plan->session_item_ids[i];
        }
    }
    for (uint32_t i = 0; plan->seed_ids != NULL && i < plan->seed_count; i++) {
        if (plan->seeds[i] == sku_hash) {
            return plan->seed_ids[i];
        }
    }
    return slice_of(NULL, 0);
}
