/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/ranker/trainer_run.h"

#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>

#include "proto/souk/v1/ranker.pb-c.h"
#include "server/service/convert/reply.h"
#include "server/service/convert/source_options.h"
#include "server/service/service_state.h"
#include "server/training/training.h"
#include "shard/base/assert.h"
#include "shard/base/log.h"
#include "shard/base/memory.h"
#include "shard/base/metric.h"
#include "shard/query/message.h"

enum {
    /* A run takes up to half of what is left of the memory budget, within these bounds. */
    RUN_BYTES_MIN = TRAINING_EXAMPLE_BYTES_MIN / 3 * 5,
    RUN_BYTES_MAX = 1 << 30,
    RUN_LIST_PARTS = 32, /* one of them holds the replay's neighbour lists */
    PROGRESS_MS = 3000,
    FAILURE_REST_MS =
        15 * 1000, /* counts as the run's length, so that it is not retried at once */
    SPLIT_ATTEMPTS = 3,
};

struct run {
    struct trainer_run_options options;
    struct arena arena;
    uint64_t number;
    bool asked;
    bool withdrawn; /* since the current models were trained, so they cannot stay */
    struct ranker_models current;
    int64_t progress_ms;
    uint32_t percent;
    enum status status;
    uint64_t hash_max;
    uint64_t actors, events;
    int64_t expire_ms;
    struct training_result results[RANKER_TASKS];
};

static bool edit_begin(ranker_state *state, void *user)
{
    struct run *run = user;
    run->asked = state->wanted > state->finished;
    run->number = state->wanted = ++state->started;
    state->percent = 0;
    return true;
}

static bool edit_progress(ranker_state *state, void *user)
{
    const struct run *run = user;
    state->percent = run->percent;
    return state->started == run->number;
}

static bool run_proceed(void *context, double done)
{
    struct run *run = context;
    int64_t now_ms = service_now().wall_ms;
    if (run->asked && now_ms - run->progress_ms >= PROGRESS_MS) {
        const struct arena mark = run->arena;
        ranker_state *state;
        run->progress_ms = now_ms;
        run->percent = (uint32_t)(100 * done);
        if (trainer_change(run->options.service, &run->arena, edit_progress, run,
                           &state) != STATUS_OK) {
            run->progress_ms += PROGRESS_MS; /* the run does not depend on it */
        }
        arena_rewind(&run->arena, &mark);
    }
    if (runtime_free_memory(run->options.service->runtime) == 0) {
        run->status = STATUS_MEMORY_FULL;
    }
    return run->status == STATUS_OK && run->options.proceed(run->options.context);
}

/* A catalogue may take more memory than its events suggest, so a sample that overflows is halved. */
static enum status run_read(struct run *run, uint64_t bytes, struct sample *sample)
{
    struct sample_request request = {
        .bytes_max = bytes, .proceed = run_proceed, .context = run};
    uint64_t all_bytes = run->options.survey->sample_bytes;
    for (unsigned splits = 0;;) {
        request.hash_max = run->hash_max = sample_hash_max(all_bytes, bytes / 4 * 3);
        enum status status = trainer_read_sample(run->options.service, &request, sample);
        if (status == STATUS_MEMORY_FULL && all_bytes < UINT64_MAX >> 8) {
            all_bytes *= 2;
        } else if (status != STATUS_EPOCH_CHANGED || ++splits == SPLIT_ATTEMPTS) {
            return status;
        }
        sample_close(sample);
        sample_init(sample);
    }
}

static enum status run_train(struct run *run)
{
    struct service *service = run->options.service;
    uint64_t bytes = runtime_free_memory(service->runtime) / 2;
    struct recommend_plan plan;
    struct sample sample;
    if (bytes < RUN_BYTES_MIN) {
        return STATUS_MEMORY_FULL;
    }
    bytes = bytes < RUN_BYTES_MAX ? bytes : RUN_BYTES_MAX;
    metric_gauge_set(METRIC_MEMORY_TRAINING, (int64_t)bytes);
    sample_init(&sample);
    recommend_plan_init(&plan, service->map);
    source_options_set(&plan, service);
    plan.feature_level = service_cluster_level(service);
    const uint64_t list_bytes = plan.lists.max_age_us > 0 ? bytes / RUN_LIST_PARTS : 0;
    struct settings settings = *service->settings;
    settings.walk_kept_max_bytes = (int64_t)list_bytes;
    enum status status = run_read(run, bytes / 5 * 2 - list_bytes, &sample);
    const struct training_options options = {.rules = run->options.survey->rules,
                                             .settings = &settings,
                                             .plan = &plan,
                                             .placements = service->options.placements,
                                             .current = &run->current.ranker,
                                             .example_bytes = bytes / 5 * 3,
                                             .proceed = run_proceed,
                                             .context = run};
    status = status == STATUS_OK ? training_run(&sample, &options, run->results) : status;
    run->actors = sample.actor_count;
    run->events = sample.event_count;
    sample_close(&sample);
    (void)malloc_trim(0);
    metric_gauge_set(METRIC_MEMORY_TRAINING, 0);
    return run->status != STATUS_OK ? run->status : status;
}

/* --- The report ------------------------------------------------------------------------ */

static Souk__V1__RankingQuality *report_quality(struct reply *reply,
                                                struct list_quality quality)
{
    REPLY_BEGIN(reply, out, RankingQuality, ranking_quality);
    out->ndcg = quality.ndcg;
    out->hit_rate = quality.hit_rate;
    out->coverage = quality.coverage;
    out->concentration = quality.concentration;
    return out;
}

static void report_task(const struct run *run, enum ranker_task task, struct reply *reply,
                        Souk__V1__RankerEvaluation *out)
{
    const struct training_result *result = &run->results[task];
    souk__v1__ranker_evaluation__init(out);
    out->task = (Souk__V1__RankerTask)(task + 1);
    out->outcome = (Souk__V1__RankerOutcome)result->outcome;
    out->training_examples = result->training_examples;
    out->held_out_examples = result->held_out_examples;
    if (result->outcome == TRAINING_PROMOTED || result->outcome == TRAINING_NOT_BETTER) {
        out->reason =
            reply_string(reply, result->objection != NULL ? result->objection : "");
        out->trees = result->forest.tree_count;
        out->popularity = report_quality(reply, result->popularity);
        out->hand_set = report_quality(reply, result->hand_set);
        out->trained = report_quality(reply, result->trained);
        out->previous = run->current.ranker.forests[task] != NULL
                            ? report_quality(reply, result->previous)
                            : NULL;
    }
}

static char *report_failure(const struct run *run, struct reply *reply)
{
    const struct service *service = run->options.service;
    char text[256];
    if (run->status == STATUS_MEMORY_FULL) {
        snprintf(text, sizeof text,
                 "node %s has too little free memory to train; raise its "
                 "memory_budget_bytes until %d MiB are free",
                 service_node_label(service, service->options.node_id).text,
                 2 * RUN_BYTES_MIN >> 20);
    } else {
        snprintf(text, sizeof text, "%s; check souk status, then train again",
                 status_text(run->status));
    }
    return reply_string(reply, text);
}

static ProtobufCBinaryData run_report(struct run *run, const ranker_state *state)
{
    Souk__V1__RankerTraining report = SOUK__V1__RANKER_TRAINING__INIT;
    struct reply reply = {.arena = &run->arena};
    struct slice bytes;
    report.run = run->number;
    report.end_time = reply_time(&reply, state->last_end_ms);
    report.elapsed = reply_duration_us(&reply, (uint64_t)state->last_elapsed_ms * 1000);
    if (run->status == STATUS_OK) {
        report.actors = run->actors;
        report.events = run->events;
        report.sample_fraction = (double)run->hash_max / (double)UINT64_MAX;
        report.n_evaluations = RANKER_TASKS;
        REPLY_ARRAY(&reply, report.evaluations, RANKER_TASKS);
    } else {
        report.failure = report_failure(run, &reply);
    }
    for (unsigned task = 0; task < report.n_evaluations; task++) {
        report_task(run, task, &reply, report.evaluations[task]);
    }
    enum status status = message_pack(&report.base, &run->arena, &bytes);
    ASSERT(status == STATUS_OK); /* the arena has no limit */
    return (ProtobufCBinaryData){bytes.size,
                                 arena_copy(&run->arena, bytes.data, bytes.size)};
}

/* --- Publishing ------------------------------------------------------------------------ */

/* A model that has fallen behind the hand-set weights goes too. */
static void publish_models(struct run *run, ranker_state *state)
{
    const struct survey *survey = run->options.survey;
    size_t size = survey->shard_count * sizeof(uint64_t);
    for (unsigned task = 0; task < RANKER_TASKS; task++) {
        const struct training_result *result = &run->results[task];
        if (result->outcome == TRAINING_PROMOTED) {
            struct buffer bytes = {0};
            forest_encode(&result->forest, &bytes);
            state->forests[task] = (ProtobufCBinaryData){
                bytes.size, arena_copy(&run->arena, bytes.data, bytes.size)};
            state->model_run = run->number;
            buffer_close(&bytes);
        } else if (run->withdrawn || result->previous.ndcg < result->hand_set.ndcg) {
            state->forests[task] = (ProtobufCBinaryData){0};
        }
    }
    state->n_shard_ids = state->n_shard_indexes = survey->shard_count;
    state->shard_ids = arena_copy(&run->arena, survey->shard_ids, size);
    state->shard_indexes = arena_copy(&run->arena, survey->log_indexes, size);
    state->expire_ms = run->expire_ms;
    state->recorded = survey->recorded;
    state->retired = false;
}

static bool edit_end(ranker_state *state, void *user)
{
    struct run *run = user;
    state->finished = run->number;
    state->percent = 0;
    state->last_end_ms = service_now().wall_ms;
    state->last_elapsed_ms = state->last_end_ms - run->options.survey->start_ms;
    state->last_training = run_report(run, state);
    if (run->status == STATUS_OK) {
        publish_models(run, state);
    } else if (state->last_elapsed_ms < FAILURE_REST_MS) {
        state->last_elapsed_ms = FAILURE_REST_MS;
    }
    return state->started == run->number; /* or another trainer has taken over */
}

static int64_t run_expiry_ms(const struct run *run)
{
    const struct survey *before = run->options.survey;
    struct survey now;
    bool current = trainer_survey(run->options.service, &now) == STATUS_OK &&
                   !survey_withdrawn_since(&now, before->shard_ids, before->log_indexes,
                                           before->shard_count);
    return (current ? now.start_ms : before->start_ms) +
           run->options.service->settings->erase_purge_s * 1000;
}

static enum status run_all(struct run *run)
{
    struct service *service = run->options.service;
    ranker_state *state;
    TRY(trainer_change(service, &run->arena, edit_begin, run, &state));
    run->withdrawn = survey_withdrawn_since(run->options.survey, state->shard_ids,
                                            state->shard_indexes, state->n_shard_ids);
    if (run->withdrawn || ranker_models_decode(state, &run->current) != STATUS_OK) {
        run->withdrawn = true;
        run->current.ranker = (struct ranker){0};
    }
    log_event(LOG_INFO, "training the ranker", LOG_U64("run", run->number));
    run->status = run_train(run);
    if (run->status == STATUS_CANCELLED) {
        return run->status;
    }
    run->expire_ms = run->status == STATUS_OK ? run_expiry_ms(run) : 0;
    enum status status = trainer_change(service, &run->arena, edit_end, run, &state);
    if (status == STATUS_TOO_LARGE) {
        run->status = status; /* or it would be repeated without end */
        status = trainer_change(service, &run->arena, edit_end, run, &state);
    }
    return status != STATUS_OK ? status : run->status;
}

void trainer_run(const struct trainer_run_options *options)
{
    struct run *run = memory_zalloc(sizeof *run);
    unsigned promoted = 0;
    run->options = *options;
    run->progress_ms = options->survey->start_ms;
    arena_init(&run->arena, NULL, 0, 0);
    enum status status = run_all(run);
    for (unsigned task = 0; task < RANKER_TASKS; task++) {
        promoted += run->results[task].outcome == TRAINING_PROMOTED;
    }
    if (status == STATUS_OK) {
        log_event(LOG_INFO, "the ranker was trained", LOG_U64("run", run->number),
                  LOG_U64("events", run->events), LOG_U64("promoted", promoted));
    } else if (status != STATUS_CANCELLED) {
        log_event(LOG_WARN, "the ranker was not trained", LOG_U64("run", run->number),
                  LOG_STATUS(status));
        metric_add(METRIC_RANKER_FAILURES, 1);
    }
    arena_close(&run->arena);
    free(run);
}
