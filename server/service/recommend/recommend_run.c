/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/recommend/recommend_run_private.h"

#include <stdlib.h>

#include "server/coordinator/hedge.h"
#include "server/pipeline/recommend_call.h"
#include "server/service/call/service_private.h"
#include "server/service/merchandising/holder.h"
#include "server/service/ranker/ranker_holder.h"
#include "server/service/recommend/recommend_limits.h"
#include "shard/base/assert.h"
#include "shard/base/metric.h"
#include "shard/base/working_memory.h"

enum {
    /* Of one run; above, no other replica is asked. */
    RECOMMEND_HEDGES_BYTES_MAX = 1 << 20,
    /* Added to the limit of its arena, for the calls of all rounds to one shard. */
    RECOMMEND_SHARD_BYTES = 256 << 10,
};

static void recommend_run_pump(struct recommend_run *run, struct moment now);

/* The answers' memory goes when nobody will write to it any more. */
static void recommend_run_leave(struct recommend_run *run)
{
    struct recommend_question *question = run->questions;
    if (!run->finished || run->asks_open > 0) {
        return;
    }
    while (question != NULL) {
        struct recommend_question *older = question->older;
        arena_close(&question->arena);
        question = older;
    }
    recommend_bundles_close(run);
    arena_close(&run->hedges);
    arena_close(&run->job_arena);
    free(run->record);
    merchandising_unpin(run->plan.merchandising);
    ranker_unpin(run->plan.ranker);
    run->leave(run);
}

/* The flow keeps nothing of a slice, so a scan of any length needs one question per shard. */
static void recommend_question_recycle(struct recommend_question *question)
{
    struct recommend_run *run = question->run;
    struct recommend_question **link = &run->questions;
    if (!recommend_ask_is_transient(question->ask) || question->hedged ||
        question->late != NULL) {
        return;
    }
    while (*link != question) {
        link = &(*link)->older;
    }
    *link = question->older;
    arena_close(&question->arena);
    question->older = run->spare;
    run->spare = question;
}

/* --- Late questions ------------------------------------------------------------------ */

struct hedge *recommend_run_hedge(const struct recommend_run *run)
{
    return &run->edge.service->hedges[run->home];
}

/* How long the node took that leads the shard. */
static void recommend_question_heard(const struct recommend_question *question,
                                     struct moment now)
{
    const struct recommend_ask *ask = question->ask;
    uint64_t node_id = question->call.travel.sent_to;
    if (ask->kind == RECOMMEND_SEARCH && question->late == NULL) {
        hedge_heard(recommend_run_hedge(question->run), ask->table, ask->shard,
                    node_id != 0 ? node_id : question->run->edge.service->options.node_id,
                    ask->asked_us, now.monotonic_us);
    }
}

/* Is the flow to hear of it? While the same is asked of two replicas, the first answer
 * counts, and the last failure. */
static bool recommend_question_end(struct recommend_question *question,
                                   enum status status)
{
    struct recommend_question *late = question->late;
    question->ended = true;
    question->failed = status;
    question->hedge_us = 0;
    if (late == NULL) {
        if (status == STATUS_OK && question->hedged) {
            hedge_in_vain(recommend_run_hedge(question->run));
        }
        return status == STATUS_OK || !question->hedged;
    }
    late->hedged = false;
    metric_add(METRIC_SEARCHES_HEDGED_FIRST, status == STATUS_OK && !late->ended);
    return status == STATUS_OK || late->failed != STATUS_OK;
}

void recommend_run_unhedged(struct recommend_question *late, struct moment now)
{
    const struct recommend_reply reply = {.status = late->failed};
    late->hedged = false;
    if (late->failed != STATUS_OK && !late->run->finished) {
        recommend_flow_answer(&late->run->flow, late->ask, &reply, now);
    }
}

static bool recommend_question_orphaned(const struct recommend_question *question)
{
    return recommend_run_hedge(question->run)->percent > 0 &&
           runtime_standing(question->run->edge.service->runtime,
                            question->call.shard_id) == REPLICA_ORPHANED;
}

bool recommend_ask_hedges(const struct recommend_run *run,
                          const struct recommend_ask *ask)
{
    return ask->kind == RECOMMEND_SEARCH ||
           (run->plan.feature_level >= FEATURE_LEVEL_2 &&
            (ask->kind == RECOMMEND_CONTEXT || ask->kind == RECOMMEND_TOKENS ||
             ask->kind == RECOMMEND_RANK));
}

bool recommend_ask_unheard(const struct recommend_run *run,
                           const struct recommend_ask *ask, uint64_t node_id,
                           struct moment now)
{
    return run->plan.feature_level >= FEATURE_LEVEL_2 &&
           node_id != run->edge.service->options.node_id &&
           hedge_silent(recommend_run_hedge(run), node_id, ask->asked_us,
                        now.monotonic_us);
}

/* A node that is slow keeps its work but for a share of the searches. One that is silent does
 * none, so nothing is done twice if all of it goes elsewhere. */
static bool recommend_question_hedges(const struct recommend_question *question,
                                      struct moment now)
{
    return recommend_question_orphaned(question) ||
           recommend_ask_unheard(question->run, question->ask, question->node_id, now) ||
           (recommend_ask_hedges(question->run, question->ask) &&
            hedge_take(recommend_run_hedge(question->run)));
}

static void recommend_question_look_at(struct recommend_question *question,
                                       uint64_t at_us)
{
    struct recommend_run *run = question->run;
    question->hedge_us = at_us;
    run->hedge_us = at_us < run->hedge_us ? at_us : run->hedge_us;
}

/* Asks elsewhere for what is late; the next time to look. */
static void recommend_run_look_late(struct recommend_run *run, struct moment now)
{
    run->hedge_us = UINT64_MAX;
    recommend_bundles_look_late(run, now);
    for (struct recommend_question *question = run->questions; question != NULL;
         question = question->older) {
        if (question->hedge_us == 0 || question->ask->round != run->flow.round) {
            continue;
        }
        if (question->hedge_us > now.monotonic_us) {
            recommend_question_look_at(question, question->hedge_us);
        } else if (recommend_question_hedges(question, now)) {
            question->hedge_us = 0;
            recommend_admission_yield(run);
            recommend_hedge_begin(question, now);
        } else {
            recommend_question_look_at(question, now.monotonic_us + RECOMMEND_LOOK_US);
        }
    }
}

void recommend_run_check_memory(struct recommend_run *run)
{
    if (!run->working && !recommend_flow_done(&run->flow) &&
        !working_memory_claim(run->edge.arena->request)) {
        metric_add(METRIC_RPC_SHED_MEMORY, 1);
        recommend_flow_abort(&run->flow, STATUS_OVERLOADED);
    }
}

/* The shard answered, but working memory had no room for its SKUs. Going on without them would
 * count them as those of a late shard. */
static bool recommend_question_lacked_memory(const struct recommend_question *question)
{
    const struct recommend_run *run = question->run;
    return question->answer.status == STATUS_OVERLOADED && !run->working &&
           question->ask->kind == RECOMMEND_RANK &&
           recommend_flow_awaits(&run->flow, question->ask);
}

static void recommend_run_take(struct recommend_question *question, struct moment now)
{
    struct recommend_run *run = question->run;
    const struct replica_answer *answer = &question->answer;
    const struct shard_call *call = &question->call;
    struct recommend_reply reply = {
        .status = call->status == STATUS_OK ? answer->status : call->status,
        .range_epoch = call->stamp.range_epoch,
        .applied_index = call->stamp.log_index,
        .log_time_ms = call->stamp.log_time_ms,
        .by_follower = call->stamp.by_follower || question->query.at_index != 0};
    run->asks_open--;
    run->met_split |= reply.status == STATUS_EPOCH_CHANGED;
    if (!recommend_question_end(question, reply.status)) {
        recommend_run_leave(run);
        return;
    }
    if (reply.status == STATUS_OK) {
        recommend_question_heard(question, now);
        reply.status = recommend_call_reply(question->ask, answer, call->arena, &reply);
    }
    if (!run->finished) {
        recommend_run_check_memory(run);
        if (recommend_question_lacked_memory(question)) {
            recommend_flow_abort(&run->flow, STATUS_OVERLOADED);
        }
        recommend_flow_answer(&run->flow, question->ask, &reply, now);
        recommend_question_recycle(question);
        recommend_run_pump(run, now);
    }
    recommend_run_leave(run);
}

static void recommend_question_back(struct runtime_task *task, struct moment now)
{
    recommend_run_take(CONTAINER_OF(task, struct recommend_question, back), now);
}

/* On the shard's loop. Always by way of a task, so that a run is never entered twice. */
static void recommend_question_done(struct shard_call *call)
{
    struct recommend_question *question =
        CONTAINER_OF(call, struct recommend_question, call);
    question->back.run = recommend_question_back;
    runtime_post_paced(question->run->edge.service->runtime, question->run->home,
                       &question->back);
}

/* Where a shard's answer goes. In a batch, small ones of a shard on the home loop share the
 * scratch memory of all runs; the others have memory of their own. */
static struct arena *recommend_question_arena(struct recommend_question *question)
{
    struct recommend_run *run = question->run;
    bool small = question->ask->kind == RECOMMEND_CONTEXT ||
                 question->ask->kind == RECOMMEND_TOKENS ||
                 question->ask->kind == RECOMMEND_RANK;
    unsigned loop;
    if (run->edge.rpc == NULL && small &&
        runtime_loop_of(run->edge.service->runtime, question->call.shard_id, &loop) &&
        loop == run->home) {
        return run->edge.arena;
    }
    return &question->arena;
}

/* max_staleness applies to evidence and to stock that is not verified, never to consent. */
struct call_freshness recommend_ask_freshness(const struct recommend_run *run,
                                              const struct recommend_ask *ask)
{
    bool evidence = ask->kind == RECOMMEND_SEARCH || ask->kind == RECOMMEND_TOKENS;
    bool unverified =
        ask->table == SHARD_MAP_SKU && run->plan.stock != RECOMMEND_STOCK_VERIFIED;
    struct call_freshness fresh = run->edge.fresh;
    if (run->wants_fresh || !(evidence || unverified)) {
        fresh.staleness_us = 0;
    }
    return fresh;
}

/* This node's replica replies as it is. Without one that is in touch, the last ReadIndex round that
 * succeeded chooses another. */
static void recommend_question_accept_stale(struct recommend_question *question)
{
    const struct service *service = question->run->edge.service;
    if (runtime_standing(service->runtime, question->call.shard_id) != REPLICA_OUTSIDE) {
        question->call.at_node = service->options.node_id;
        question->query.at_index = 1;
    } else {
        question->call.fresh.staleness_us = INT64_MAX / 2;
    }
}

static struct recommend_question *recommend_question_new(struct recommend_run *run,
                                                         const struct recommend_ask *ask)
{
    const struct service *service = run->edge.service;
    struct recommend_question *question = run->spare;
    if (question != NULL) {
        run->spare = question->older;
    } else if ((question = arena_alloc(run->edge.arena, sizeof *question)) == NULL) {
        return NULL;
    }
    *question = (struct recommend_question){.run = run, .ask = ask};
    arena_init(&question->arena, NULL, 0, RECOMMEND_ANSWER_BYTES_MAX);
    arena_charge(&question->arena, run->edge.arena->request);
    if (recommend_call_query(&run->flow.plan, ask, &question->arena, &question->query) !=
        STATUS_OK) {
        arena_close(&question->arena);
        return NULL;
    }
    shard_call_init_read(&question->call,
                         shard_map_range(service->map, ask->table, ask->shard)->shard_id,
                         &question->query, &question->answer);
    question->call.fresh = recommend_ask_freshness(run, ask);
    if (ask->stale) {
        recommend_question_accept_stale(question);
    }
    question->call.deadline_us = ask->deadline_us;
    question->call.arena = recommend_question_arena(question);
    question->call.done = recommend_question_done;
    return question;
}

static enum status recommend_question_submit(struct recommend_question *question)
{
    struct recommend_run *run = question->run;
    enum status status = runtime_submit(run->edge.service->runtime, &question->call);
    if (status != STATUS_OK) {
        arena_close(&question->arena);
        return status;
    }
    question->older = run->questions;
    run->questions = question;
    run->asks_open++;
    return STATUS_OK;
}

void recommend_run_send(struct recommend_run *run, const struct recommend_ask *ask,
                        struct moment now)
{
    struct recommend_question *question = recommend_question_new(run, ask);
    bool local = question != NULL && question->call.at_node != 0;
    enum status status =
        question != NULL ? recommend_question_submit(question) : STATUS_TOO_LARGE;
    if (status != STATUS_OK) {
        const struct recommend_reply refused = {.status = status};
        recommend_flow_answer(&run->flow, ask, &refused, now);
        return;
    }
    if (local) {
        return; /* no other replica is nearer */
    }
    if (!runtime_sight(run->edge.service->runtime, question->call.shard_id).read_here) {
        recommend_admission_yield(run);
    }
    question->node_id = recommend_run_hedge(run)->nodes_of[ask->table][ask->shard];
    if (recommend_question_orphaned(question)) {
        recommend_question_look_at(question, now.monotonic_us);
    } else {
        uint64_t wait_us =
            ask->kind == RECOMMEND_SEARCH
                ? hedge_after_us(recommend_run_hedge(run), ask->table, ask->shard)
                : RECOMMEND_LOOK_US;
        recommend_question_look_at(question, now.monotonic_us + wait_us);
    }
}

void recommend_run_hedge_part(struct recommend_run *run,
                              const struct recommend_bundle *bundle,
                              const struct recommend_ask *ask, struct moment now)
{
    struct recommend_question *late = recommend_question_new(run, ask);
    if (late != NULL) {
        late->bundle = bundle;
        late->older = run->questions;
        run->questions = late;
        recommend_hedge_begin(late, now);
    }
}

bool recommend_run_ask_again(struct recommend_question *late, uint64_t node_id,
                             uint64_t index)
{
    struct recommend_question *question = recommend_question_new(late->run, late->ask);
    if (question == NULL) {
        return false;
    }
    question->late = late;
    question->query.at_index = index;
    question->call.at_node = node_id;
    question->call.fresh.second_choice = true;
    metric_add(METRIC_SEARCHES_HEDGED, 1);
    return recommend_question_submit(question) == STATUS_OK;
}

/* Into the metrics, and into what a slow call tells. */
static void recommend_run_note_stages(const struct recommend_run *run)
{
    static const struct {
        enum recommend_phase phase;
        enum metric metric;
    } shown[] = {{RECOMMEND_CONTEXT, METRIC_RECOMMEND_CONTEXT},
                 {RECOMMEND_TOKENS, METRIC_RECOMMEND_TOKENS},
                 {RECOMMEND_SEARCH, METRIC_RECOMMEND_SEARCH},
                 {RECOMMEND_RANK, METRIC_RECOMMEND_RANK}};
    const struct recommend_phase_report *stages = run->flow.budget.phases;
    for (size_t i = 0; i < sizeof shown / sizeof shown[0]; i++) {
        if (stages[shown[i].phase].rounds > 0) {
            metric_observe_us(shown[i].metric, stages[shown[i].phase].elapsed_us);
        }
    }
    for (unsigned state = 0; run->edge.rpc != NULL && state < RECOMMEND_DONE; state++) {
        timeline_set_step(rpc_call_timeline(run->edge.rpc), state,
                          stages[state].elapsed_us);
    }
}

/* An empty answer says that nothing fits, which is not known if the queue took the time or the sources. */
static bool recommend_run_starved(const struct recommend_run *run)
{
    const struct recommend_flow *flow = &run->flow;
    bool starved = flow->cut_short || (flow->seeds.degraded && flow->upsell.only_similar);
    if (!run->admission.queued || flow->status != STATUS_OK || flow->answer.count > 0 ||
        stage_fills_slots(&flow->plan)) {
        return false;
    }
    for (unsigned i = 0; i < shard_map_count(flow->plan.map, SHARD_MAP_SKU); i++) {
        const enum coverage_outcome outcome =
            flow->coverage.ranges[SHARD_MAP_SKU][i].outcome;
        starved |= outcome == COVERAGE_TIMED_OUT || outcome == COVERAGE_SHED;
    }
    return starved;
}

static void recommend_run_finish(struct recommend_run *run, struct moment now)
{
    struct service *service = run->edge.service;
    const struct recommend_flow *flow = &run->flow;
    runtime_timer_clear(service->runtime, run->home, &run->timer);
    run->finished = true;
    run->flow.status = recommend_run_starved(run) ? STATUS_OVERLOADED : flow->status;
    metric_add(METRIC_RECOMMEND_DEGRADED,
               flow->status == STATUS_OK && flow->seeds.degraded);
    recommend_run_note_stages(run);
    metric_add(METRIC_RECOMMENDATIONS, 1);
    metric_add(METRIC_LIST_HITS, flow->lists.hits);
    metric_add(METRIC_LIST_MISSES, flow->lists.misses);
    metric_add(METRIC_LIST_INVALIDATIONS, flow->lists.invalidations);
    metric_observe_us(METRIC_RECOMMEND_LATENCY,
                      now.monotonic_us - (run->admission.queued ? run->edge.fresh.since_us
                                                                : flow->budget.start_us));
    if (coverage_fraction(&flow->coverage) < 1.0) {
        metric_add(METRIC_RECOMMEND_PARTIAL, 1);
    }
    recommend_split_finish(run, now);
}

static void recommend_run_tick(struct runtime_task *task, struct moment now)
{
    struct recommend_run *run = CONTAINER_OF(task, struct recommend_run, step);
    run->ticks = false;
    run->asks_open--;
    if (!run->working) {
        recommend_flow_tick(&run->flow, now);
    }
    recommend_run_go_on(run, now);
}

/* The tick queues behind the answers that have arrived. */
static void recommend_run_fire(struct runtime_timer *timer, struct moment now)
{
    struct recommend_run *run = CONTAINER_OF(timer, struct recommend_run, timer);
    (void)now;
    if (!run->ticks) {
        run->ticks = true;
        run->asks_open++;
        run->step.run = recommend_run_tick;
        runtime_post_paced(run->edge.service->runtime, run->home, &run->step);
    }
}

/* Whether the flow's asks may be sent. A round of a scan waits for its turn, and gives the
 * turn up when the flow moves on. */
static bool recommend_run_admitted(struct recommend_run *run, struct moment now)
{
    struct gate *gate = &run->edge.service->gates[run->home].scans;
    if (run->scan_round != run->flow.round) {
        gate_leave(gate, &run->scan);
        struct gate_ticket *next = gate_admit_next(gate);
        run->scan_round = run->flow.round;
        if (next != NULL) {
            recommend_run_go_on(CONTAINER_OF(next, struct recommend_run, scan), now);
        }
    }
    return !recommend_flow_scans(&run->flow) || gate_enter(gate, &run->scan, 1);
}

static void recommend_run_pump(struct recommend_run *run, struct moment now)
{
    const struct recommend_ask *asks;
    uint32_t count;
    if (run->working) {
        return;
    }
    while (recommend_run_admitted(run, now) &&
           (asks = recommend_flow_next_alike(&run->flow, &count)) != NULL) {
        recommend_bundles_send(run, asks, count, now);
    }
    recommend_admission_update(run);
    if (recommend_flow_done(&run->flow)) {
        recommend_run_finish(run, now);
        return;
    }
    if (recommend_flow_paused(&run->flow)) {
        recommend_job_work(run);
        return;
    }
    if (now.monotonic_us >= run->hedge_us) {
        recommend_run_look_late(run, now);
        recommend_admission_update(run);
    }
    uint64_t due_us = recommend_flow_due(&run->flow);
    run->timer.fire = recommend_run_fire;
    runtime_timer_set(run->edge.service->runtime, run->home, &run->timer,
                      run->hedge_us < due_us ? run->hedge_us : due_us);
}

void recommend_run_go_on(struct recommend_run *run, struct moment now)
{
    if (!run->finished) {
        recommend_run_pump(run, now);
    }
    recommend_run_leave(run);
}

/* Degrees come from the replicas of this node alone. */
static uint64_t recommend_shards_lacking(const struct service *service)
{
    uint64_t lacking = 0;
    _Static_assert(SHARD_MAP_VIRTUAL_BUCKETS <= 64, "a bit for each customer shard");
    for (unsigned i = 0; i < shard_map_count(service->map, SHARD_MAP_CUSTOMER); i++) {
        uint64_t shard_id =
            shard_map_range(service->map, SHARD_MAP_CUSTOMER, i)->shard_id;
        lacking |=
            (uint64_t)(runtime_standing(service->runtime, shard_id) == REPLICA_OUTSIDE)
            << i;
    }
    return lacking;
}

struct recommend_tables recommend_loop_tables(const struct service *service,
                                              unsigned loop)
{
    struct recommend_tables tables = {
        .trending = runtime_trending(service->runtime, loop),
        .rule_cache = merchandising_rule_cache(service->merchandising, loop),
        .lists = runtime_lists(service->runtime),
        .products = runtime_products(service->runtime),
        .lacking = recommend_shards_lacking(service)};
    for (unsigned kind = 0; kind < RECOMMEND_DEGREES_KINDS; kind++) {
        tables.degrees[kind] =
            runtime_degrees(service->runtime, loop, (enum recommend_degrees)kind);
    }
    return tables;
}

void recommend_run_begin(struct recommend_run *run, enum status admitted,
                         struct moment now)
{
    struct recommend_tables tables = recommend_loop_tables(run->edge.service, run->home);
    tables.offloads = true;
    run->plan.lists.as_of_us =
        (int64_t)run->edge.fresh.since_us - (int64_t)run->edge.fresh.staleness_us;
    run->plan.lists.current = run->wants_fresh || run->edge.seen != NULL;
    if (run->edge.rpc != NULL) {
        run->edge.arena->limit_bytes +=
            (size_t)RECOMMEND_SHARD_BYTES *
            (shard_map_count(run->plan.map, SHARD_MAP_SKU) +
             shard_map_count(run->plan.map, SHARD_MAP_CUSTOMER));
        timeline_mark(rpc_call_timeline(run->edge.rpc), TIMELINE_SHARD, now.monotonic_us);
    }
    run->hedge_us = UINT64_MAX;
    arena_init(&run->hedges, NULL, 0, RECOMMEND_HEDGES_BYTES_MAX);
    arena_init(&run->requests, NULL, 0, RECOMMEND_ANSWER_BYTES_MAX);
    arena_charge(&run->requests, run->edge.arena->request);
    if (run->plan.merchandising == NULL) {
        run->plan.merchandising = merchandising_pin(run->edge.service->merchandising);
    }
    run->plan.ranker = ranker_pin(run->edge.service->ranker, now.wall_ms);
    arena_init(&run->job_arena, NULL, 0, RECOMMEND_ANSWER_BYTES_MAX);
    arena_charge(&run->job_arena, run->edge.arena->request);
    recommend_flow_start(&run->flow, &run->plan, &tables, run->edge.arena, now);
    if (admitted != STATUS_OK) {
        metric_add(METRIC_RPC_SHED, 1);
        recommend_flow_abort(&run->flow, admitted);
    }
    recommend_run_check_memory(run);
    recommend_run_pump(run, now);
    recommend_run_leave(run);
}

static void recommend_run_arrive(struct runtime_task *task, struct moment now)
{
    recommend_limits_read(CONTAINER_OF(task, struct recommend_run, step), now);
}

void recommend_run_start(struct recommend_run *first)
{
    struct service *service = first->edge.service;
    unsigned turn =
        atomic_fetch_add_explicit(&service->next_loop, 1, memory_order_relaxed);
    /* Verified stock needs a round in any case. */
    uint64_t since_us = runtime_prepare_reads(
        service->runtime, first->plan.stock != RECOMMEND_STOCK_VERIFIED
                              ? first->edge.fresh.staleness_us
                              : 0);
    for (struct recommend_run *run = first; run != NULL; run = run->next) {
        run->caller = run->edge.rpc != NULL ? run->edge.rpc : run->caller;
        ASSERT(run->caller != NULL);
        run->edge.fresh.since_us = since_us;
        run->home = turn % runtime_loop_count(service->runtime);
    }
    for (struct recommend_run *run = first, *next; run != NULL; run = next) {
        next = run->next;
        run->step.run = recommend_run_arrive;
        runtime_post_paced(service->runtime, run->home, &run->step);
    }
}
