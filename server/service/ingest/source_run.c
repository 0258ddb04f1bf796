/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/ingest/source_run.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "proto/souk/v1/stock.grpc-c.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/check.h"
#include "server/service/ingest/source_names.h"
#include "server/service/ingest/source_run_private.h"
#include "shard/base/assert.h"
#include "shard/base/log.h"
#include "shard/base/memory.h"
#include "shard/base/metric.h"

enum {
    SOURCE_NAMES_PAUSE_US = 20000, /* before names are reserved again */
};

/* --- Ending ---------------------------------------------------------------------------- */

void source_finish(struct source_run *run, const struct problem *problem)
{
    struct rpc_status status;
    struct rpc_violation violation;
    struct rpc_detail detail = {NULL, NULL};
    char number[24];
    if (run->finished) {
        return;
    }
    run->finished = true;
    if (problem == NULL) {
        rpc_stream_finish(run->stream, NULL);
        return;
    }
    log_event(LOG_INFO, "stock stream refused", LOG_STRING("source", run->source_id),
              LOG_STATUS(problem->status), LOG_STRING("why", problem->message));
    rpc_status_from_problem(problem, &status, &violation);
    if (run->stop_sequence != 0 || run->gap_expected != 0) {
        detail.key = run->stop_sequence != 0 ? "sequence" : "expected_sequence";
        snprintf(number, sizeof number, "%" PRIu64,
                 run->stop_sequence != 0 ? run->stop_sequence : run->gap_expected);
        detail.value = number;
        status.details = &detail;
        status.detail_count = 1;
    }
    rpc_stream_finish_status(run->stream, &status);
}

static void source_free(struct source_run *run)
{
    struct list *node;
    while ((node = list_pop(&run->arrivals)) != NULL) {
        struct source_batch *batch = LIST_ENTRY(node, struct source_batch, link);
        source_message_free(CONTAINER_OF(batch, struct source_message, batch));
    }
    while ((node = list_pop(&run->flow.batches)) != NULL) {
        struct source_batch *batch = LIST_ENTRY(node, struct source_batch, link);
        source_message_free(CONTAINER_OF(batch, struct source_message, batch));
    }
    source_flow_close(&run->flow);
    for (unsigned s = 0; run->asks != NULL && s < run->flow.options.shard_count; s++) {
        arena_close(&run->asks[s].arena);
    }
    arena_close(&run->log.arena);
    free(run->asks);
    free(run->intake.chains);
    rpc_stream_unref(run->stream);
    free(run);
}

/* After everything that may have been the last. */
void source_leave(struct source_run *run)
{
    if (run->gone && run->calls == 0) {
        source_free(run);
    }
}

static void source_release(struct source_run *run)
{
    struct source_batch *batch;
    while ((batch = source_flow_release(&run->flow)) != NULL) {
        source_message_free(CONTAINER_OF(batch, struct source_message, batch));
        if (run->withheld < run->window - run->flow.credit) {
            run->withheld++; /* overload: less is read from now on */
        } else {
            rpc_stream_resume(run->stream);
        }
    }
    while (run->withheld > run->window - run->flow.credit) {
        run->withheld--;
        rpc_stream_resume(run->stream);
    }
}

/* --- Messages, in their order, once their names are reserved ------------------------------ */

static void source_reserved(struct source_piece *piece, enum status status,
                            struct moment now)
{
    struct source_message *message = piece->message;
    struct source_run *run = message->run;
    run->calls--;
    message->names_open--;
    if (status != STATUS_OK) {
        message->names_failed = true;
        run->names_again_us = now.monotonic_us + SOURCE_NAMES_PAUSE_US;
    }
    source_pump(run, now);
    source_leave(run);
}

static void source_reserve(struct source_run *run, struct source_message *message)
{
    message->names_failed = false;
    for (unsigned p = 0; p < message->batch.part_count; p++) {
        if (message->pieces[p].names != NULL) {
            message->names_open++;
            run->calls++;
            source_names_reserve(message->pieces[p].names, run->home, source_reserved);
        }
    }
}

/* The first that waits is tried again; those behind it once they are the first. */
static void source_admit(struct source_run *run, struct moment now)
{
    while (!list_empty(&run->arrivals)) {
        struct source_batch *batch =
            LIST_ENTRY(run->arrivals.next, struct source_batch, link);
        struct source_message *message =
            CONTAINER_OF(batch, struct source_message, batch);
        if (message->names_failed && message->names_open == 0 &&
            now.monotonic_us >= run->names_again_us) {
            source_reserve(run, message);
        }
        if (message->names_failed || message->names_open > 0) {
            return;
        }
        list_pop(&run->arrivals);
        source_flow_add(&run->flow, batch);
    }
    if (run->half_close_due) {
        run->half_close_due = false;
        source_flow_half_close(&run->flow);
    }
    if (run->failure_due) {
        run->failure_due = false;
        source_flow_fail(&run->flow, &run->failure);
    }
}

/* --- Steps ----------------------------------------------------------------------------- */

/* Whether the names could be settled changes nothing: what is listed is found. */
static void source_settled(struct source_piece *piece, enum status status,
                           struct moment now)
{
    struct source_run *run = piece->message->run;
    (void)status;
    run->calls--;
    source_flow_answered(&run->flow, &piece->part, &piece->answer, now.monotonic_us);
    source_pump(run, now);
    source_leave(run);
}

static void source_piece_back(struct runtime_task *task, struct moment now)
{
    struct source_piece *piece = CONTAINER_OF(task, struct source_piece, back);
    struct source_run *run = piece->message->run;
    struct source_answer answer;
    run->calls--;
    source_piece_answer(piece, &answer);
    if (run->kind->collect == NULL) {
        metric_add(METRIC_STOCK_UPDATES, answer.applied);
    }
    if (piece->names != NULL && answer.status == STATUS_OK) {
        piece->answer = answer;
        run->calls++;
        source_names_settle(piece->names, run->home, source_settled);
        return;
    }
    source_flow_answered(&run->flow, &piece->part, &answer, now.monotonic_us);
    source_pump(run, now);
    source_leave(run);
}

/* On the shard's loop. Always by way of a task, so that a run is never entered twice. */
static void source_piece_done(struct shard_call *call)
{
    struct source_piece *piece = CONTAINER_OF(call, struct source_piece, call);
    struct source_run *run = piece->message->run;
    piece->back.run = source_piece_back;
    runtime_post(run->service->runtime, run->home, &piece->back);
}

static void source_submit(struct source_run *run, struct source_part *part)
{
    struct source_piece *piece = CONTAINER_OF(part, struct source_piece, part);
    enum status status;
    source_piece_ready(piece);
    piece->call.done = source_piece_done;
    run->calls++;
    status = runtime_submit(run->service->runtime, &piece->call);
    if (status != STATUS_OK) {
        piece->call.status = status;
        source_piece_done(&piece->call);
    }
}

static void source_log_through(struct source_run *run, uint64_t value, uint64_t mark);

/* Nobody reads the stream any more, and what it was told is not logged yet: the next one is to
 * know it, and what it was. */
static void source_log_rest(struct source_run *run)
{
    const struct source_flow *flow = &run->flow;
    if (run->opened && !flow->logging && !flow->over_at_once &&
        source_flow_checkpoint(flow) > flow->logged && flow->log_failures == 0) {
        run->flow.logging = true;
        source_log_through(run, flow->through, flow->through_mark);
    }
}

static void source_log_back(struct runtime_task *task, struct moment now)
{
    struct source_ask *ask = CONTAINER_OF(task, struct source_ask, back);
    struct source_run *run = ask->run;
    enum status status = ask->request.status;
    run->calls--;
    if (status == STATUS_OK) {
        atomic_store_explicit(&run->intake.logged, run->log_value, memory_order_relaxed);
    }
    source_flow_logged(&run->flow, run->log_value, status, now.monotonic_us);
    source_pump(run, now);
    if (run->gone) {
        source_log_rest(run);
    }
    source_leave(run);
}

static void source_log_through(struct source_run *run, uint64_t value, uint64_t mark)
{
    const struct inventory_command command = {
        .kind = INVENTORY_SOURCE_THROUGH,
        .source_through = {.source = run->intake.source,
                           .home_hash = run->home_hash,
                           .through = value,
                           .mark = mark,
                           .confirmed = run->flow.confirming}};
    run->log_value = value;
    source_ask_submit(
        run, &run->log,
        shard_map_range(run->service->map, SHARD_MAP_SKU, run->home_shard)->shard_id,
        &command, source_log_back);
}

static enum status source_send_ack(struct source_run *run, const struct source_step *step)
{
    Souk__V1__StreamStockUpdatesResponse response =
        SOUK__V1__STREAM_STOCK_UPDATES_RESPONSE__INIT;
    Souk__V1__StockStreamAck ack = SOUK__V1__STOCK_STREAM_ACK__INIT;
    uint64_t stop = run->flow.stopped_at;
    bool stops = stop != 0 && step->last->last >= stop;
    struct problem problem = {.status = STATUS_OK};
    struct source_batch *batch = NULL;
    struct arena arena;
    struct reply reply = {.arena = &arena};
    enum status status = STATUS_TOO_LARGE;
    arena_init(&arena, NULL, 0, 0);
    do {
        batch = source_flow_after(&run->flow, batch);
        ASSERT(batch != NULL);
        source_message_ack(CONTAINER_OF(batch, struct source_message, batch),
                           stops ? stop : UINT64_MAX, &reply, &ack, &problem);
    } while (batch != step->last);
    ack.through_sequence = step->value;
    response.message_case = SOUK__V1__STREAM_STOCK_UPDATES_RESPONSE__MESSAGE_ACK;
    response.ack = &ack;
    if (!reply.failed) {
        status = run->kind->send(run->stream, &response);
    }
    if (status == STATUS_OK && stops) {
        struct problem ended;
        problem_set(&ended, problem.status, problem.field, "update %" PRIu64 ": %s", stop,
                    problem.message);
        run->stop_sequence = stop;
        source_flow_fail(&run->flow, &ended);
    }
    arena_close(&arena);
    return status;
}

static enum status source_send(struct source_run *run, const struct source_step *step)
{
    Souk__V1__StreamStockUpdatesResponse response =
        SOUK__V1__STREAM_STOCK_UPDATES_RESPONSE__INIT;
    Souk__V1__StockStreamCredit credit = SOUK__V1__STOCK_STREAM_CREDIT__INIT;
    Souk__V1__StockStreamBarrierReached barrier =
        SOUK__V1__STOCK_STREAM_BARRIER_REACHED__INIT;
    Souk__V1__StockStreamGoAway away = SOUK__V1__STOCK_STREAM_GO_AWAY__INIT;
    if (step->kind == SOURCE_STEP_ACK) {
        return source_send_ack(run, step);
    }
    if (step->kind == SOURCE_STEP_CREDIT) {
        credit.credit = (uint32_t)step->value;
        response.message_case = SOUK__V1__STREAM_STOCK_UPDATES_RESPONSE__MESSAGE_CREDIT;
        response.credit = &credit;
    } else if (step->kind == SOURCE_STEP_BARRIER) {
        barrier.barrier_id = step->last->barrier_id;
        barrier.through_sequence = step->value;
        response.message_case = SOUK__V1__STREAM_STOCK_UPDATES_RESPONSE__MESSAGE_BARRIER;
        response.barrier = &barrier;
    } else {
        away.through_sequence = step->value;
        response.message_case = SOUK__V1__STREAM_STOCK_UPDATES_RESPONSE__MESSAGE_GO_AWAY;
        response.go_away = &away;
    }
    return run->kind->send(run->stream, &response);
}

/* A peer that says nothing and is owed nothing may be gone for good. */
static uint64_t source_idle_due(const struct source_run *run)
{
    bool owes = run->asks_open > 0 || !list_empty(&run->arrivals) ||
                source_flow_first(&run->flow) != NULL;
    if (owes || run->flow.ending) {
        return UINT64_MAX;
    }
    return run->heard_us +
           (uint64_t)run->service->settings->stream_idle_max_s * UINT64_C(1000000);
}

static void source_idle(struct source_run *run, struct moment now)
{
    struct problem problem;
    if (run->gone || run->finished || now.monotonic_us < source_idle_due(run)) {
        return;
    }
    check_failed(&problem, "", STATUS_STREAM_IDLE);
    if (run->opened) {
        source_flow_fail(&run->flow, &problem);
    } else {
        source_finish(run, &problem);
    }
}

static void source_fire(struct runtime_timer *timer, struct moment now)
{
    struct source_run *run = CONTAINER_OF(timer, struct source_run, timer);
    source_idle(run, now);
    source_pump(run, now);
}

/* The first message has to be tried again; else what is asked for it comes by itself. */
static bool source_waits_for_names(const struct source_run *run)
{
    const struct source_batch *first =
        list_empty(&run->arrivals)
            ? NULL
            : LIST_ENTRY(run->arrivals.next, const struct source_batch, link);
    const struct source_message *message =
        CONTAINER_OF(first, const struct source_message, batch);
    return first != NULL && message->names_failed && message->names_open == 0;
}

static void source_set_timer(struct source_run *run)
{
    uint64_t due_us = source_flow_due(&run->flow), idle_us = source_idle_due(run);
    due_us = idle_us < due_us ? idle_us : due_us;
    if (source_waits_for_names(run) && run->names_again_us < due_us) {
        due_us = run->names_again_us;
    }
    if (run->gone || run->finished || due_us == UINT64_MAX) {
        runtime_timer_clear(run->service->runtime, run->home, &run->timer);
        return;
    }
    run->timer.fire = source_fire;
    runtime_timer_set(run->service->runtime, run->home, &run->timer, due_us);
}

void source_pump(struct source_run *run, struct moment now)
{
    struct source_step step;
    if (!run->gone && run->opened && !run->finished) {
        source_admit(run, now);
        source_release(run);
    }
    while (!run->gone && run->opened && !run->finished &&
           source_flow_next(&run->flow, now.monotonic_us, &step)) {
        if (step.kind == SOURCE_STEP_ASK) {
            source_submit(run, step.part);
        } else if (step.kind == SOURCE_STEP_LOG) {
            source_log_through(run, step.value, step.mark);
        } else if (step.kind == SOURCE_STEP_FINISH) {
            source_finish(run, source_flow_problem(&run->flow));
        } else if (source_send(run, &step) == STATUS_OK) {
            source_flow_sent(&run->flow, &step);
            run->heard_us = now.monotonic_us;
        } else {
            break; /* `writable` comes, or the end */
        }
        source_release(run);
    }
    source_set_timer(run);
}

/* --- What happens to the stream: on the worker, then on the home loop -------------------- */

static void source_post(struct source_run *run, struct runtime_task *task,
                        void (*step)(struct runtime_task *task, struct moment now))
{
    task->run = step;
    runtime_post(run->service->runtime, run->home, task);
}

static void source_failing(struct runtime_task *task, struct moment now)
{
    struct source_run *run = CONTAINER_OF(task, struct source_run, failing);
    run->gap_expected = run->failure_gap;
    if (!run->opened) {
        source_finish(run, &run->failure);
        return;
    }
    run->failure_due = true;
    source_pump(run, now);
}

static void source_refuse(struct source_run *run, const struct problem *problem)
{
    run->refused = true;
    run->failure = *problem;
    source_post(run, &run->failing, source_failing);
}

static void source_half_closing(struct runtime_task *task, struct moment now)
{
    struct source_run *run = CONTAINER_OF(task, struct source_run, half_closing);
    run->half_closed = true;
    if (run->opened) {
        run->half_close_due = true;
        source_pump(run, now);
    } else if (!run->begun) {
        source_finish(run, NULL); /* nothing was asked */
    }
}

void source_run_half_close(struct rpc_stream *stream, void *user)
{
    struct source_run *run = user;
    (void)stream;
    source_post(run, &run->half_closing, source_half_closing);
}

static void source_writing(struct runtime_task *task, struct moment now)
{
    struct source_run *run = CONTAINER_OF(task, struct source_run, writing);
    atomic_store_explicit(&run->writing_posted, false, memory_order_release);
    source_pump(run, now);
}

void source_run_writable(struct rpc_stream *stream, void *user)
{
    struct source_run *run = user;
    (void)stream;
    if (!atomic_exchange_explicit(&run->writing_posted, true, memory_order_acq_rel)) {
        source_post(run, &run->writing, source_writing);
    }
}

static void source_draining(struct runtime_task *task, struct moment now)
{
    struct source_run *run = CONTAINER_OF(task, struct source_run, draining);
    run->drained = true;
    if (run->opened) {
        source_flow_drain(&run->flow);
        source_pump(run, now);
    } else if (!run->begun) {
        struct problem problem;
        check_failed(&problem, "", STATUS_DRAINING);
        source_finish(run, &problem);
    }
}

void source_run_draining(struct rpc_stream *stream, void *user)
{
    struct source_run *run = user;
    (void)stream;
    source_post(run, &run->draining, source_draining);
}

static void source_leaving(struct runtime_task *task, struct moment now)
{
    struct source_run *run = CONTAINER_OF(task, struct source_run, leaving);
    (void)now;
    run->gone = true;
    run->finished = true;
    runtime_timer_clear(run->service->runtime, run->home, &run->timer);
    source_log_rest(run);
    source_leave(run);
}

void source_run_done(struct rpc_stream *stream, const struct rpc_status *status,
                     void *user)
{
    struct source_run *run = user;
    (void)stream;
    (void)status;
    source_post(run, &run->leaving, source_leaving);
}

/* --- Messages, on the worker ----------------------------------------------------------- */

static enum status source_take_open(struct source_run *run,
                                    const Souk__V1__StockStreamOpen *open,
                                    struct problem *problem)
{
    struct slice id;
    if (run->asked_open) {
        return problem_set(problem, STATUS_INVALID, "open", "the stream is open already");
    }
    TRY(check_plain_id("open.source_id", open->source_id, &id, problem));
    REJECT_IF(open->acked_sequence > INT64_MAX, "open.acked_sequence", "below 2^63");
    if (open->allow_gaps || open->manual_checkpoints) {
        TRY(service_require_level(
            run->service, FEATURE_LEVEL_3,
            open->allow_gaps ? "open.allow_gaps" : "open.manual_checkpoints", problem));
    }
    memcpy(run->source_id, id.data, id.size);
    run->intake.allow_gaps = open->allow_gaps;
    run->flow_options.manual_checkpoints = open->manual_checkpoints;
    run->asked_open = true;
    run->flow_options.ack_window = open->ack_window;
    run->acked = open->acked_sequence;
    run->moved = open->cluster_id[0] != '\0' &&
                 strcmp(open->cluster_id, run->service->cluster_id) != 0;
    run->intake.source = (struct inventory_source){
        .id = hash128(id, run->kind->id_seed),
        .epoch = open->source_epoch > 0 ? open->source_epoch : 1,
    };
    run->intake.stop =
        open->error_mode == SOUK__V1__STREAM_ERROR_MODE__STREAM_ERROR_MODE_STOP;
    run->intake.on_missing =
        open->on_missing == SOUK__V1__ON_MISSING__ON_MISSING_UNSPECIFIED
            ? INVENTORY_MISSING_REFUSE
            : (enum inventory_missing)open->on_missing;
    return STATUS_OK;
}

/* Nothing is read until the source is open on every shard. */
static void source_start(struct source_run *run)
{
    const struct shard_map *map = run->service->map;
    unsigned shards = shard_map_count(map, SHARD_MAP_SKU);
    run->flow_options.shard_count = shards;
    run->flow_options.in_order = run->intake.stop;
    run->flow_options.credit_max = run->window;
    run->intake.chains = memory_zalloc(shards * sizeof *run->intake.chains);
    run->home_hash = key_hash(slice_from_string(run->source_id), map->hash_seed);
    run->home_shard = shard_map_find(map, SHARD_MAP_SKU, run->home_hash);
    run->asks = memory_zalloc(shards * sizeof *run->asks);
    for (unsigned s = 0; s < shards; s++) {
        arena_init(&run->asks[s].arena, NULL, 0, 0);
    }
    for (unsigned i = 0; i < run->window; i++) {
        rpc_stream_pause(run->stream);
    }
    source_post(run, &run->opening, source_begin);
}

static void source_arrive(struct runtime_task *task, struct moment now)
{
    struct source_message *message = CONTAINER_OF(task, struct source_message, arrive);
    struct source_run *run = message->run;
    run->heard_us = now.monotonic_us;
    list_append(&run->arrivals, &message->batch.link);
    source_reserve(run, message);
    source_pump(run, now);
}

/* A sender that resumed in the old cluster and was never sent an acknowledgement claims no
 * position. If it has nothing more to send, only its barrier's mark shows that it is ahead. */
static enum status source_check_barrier(const struct source_run *run, uint64_t mark,
                                        struct problem *problem)
{
    if (run->restored && run->acked == 0 && run->marked + 1 == run->intake.next &&
        mark != 0 && mark != run->mark) {
        return problem_set(
            problem, STATUS_SEQUENCE_GAP, "barrier.mark",
            "barrier.mark: it is not that of the updates which this restored "
            "store has; resend from %" PRIu64,
            run->intake.next);
    }
    return STATUS_OK;
}

static enum status source_take(struct source_run *run, struct source_message *message,
                               const struct source_request *request,
                               struct problem *problem)
{
    if (!run->asked_open) {
        return problem_set(problem, STATUS_INVALID, "open",
                           "the first message of a stream is Open");
    }
    if (request->barrier != NULL) {
        message->batch.is_barrier = true;
        message->batch.barrier_id = request->barrier->barrier_id;
        message->batch.mark = request->barrier->mark;
        return source_check_barrier(run, request->barrier->mark, problem);
    }
    if (request->batch != NULL) {
        return run->kind->take(&run->intake, message, request->batch, problem);
    }
    return problem_set(problem, STATUS_INVALID, "message",
                       "a message is Open, a batch of updates, or a barrier");
}

static void source_take_message(struct source_run *run,
                                const struct source_request *request)
{
    struct rpc_taken *taken = rpc_stream_take(run->stream);
    struct source_message *message =
        arena_zalloc(rpc_taken_arena(taken), sizeof *message);
    struct problem problem;
    if (message == NULL) {
        rpc_taken_free(taken);
        check_failed(&problem, "", STATUS_TOO_LARGE);
        source_refuse(run, &problem);
        return;
    }
    message->run = run;
    message->kind = run->kind;
    message->taken = taken;
    if (source_take(run, message, request, &problem) != STATUS_OK) {
        run->failure_gap = problem.status == STATUS_SEQUENCE_GAP ? run->intake.next : 0;
        source_message_free(message);
        source_refuse(run, &problem);
        return;
    }
    rpc_stream_pause(run->stream);
    source_post(run, &message->arrive, source_arrive);
}

void source_run_take(struct source_run *run, const struct source_request *request)
{
    struct problem problem;
    if (run->refused) {
        return;
    }
    if (request->open == NULL) {
        source_take_message(run, request);
    } else if (source_take_open(run, request->open, &problem) == STATUS_OK) {
        source_start(run);
    } else {
        source_refuse(run, &problem);
    }
}

static void source_run_message(struct rpc_stream *stream,
                               const Souk__V1__StreamStockUpdatesRequest *request,
                               void *user)
{
    struct source_request taken = {.open = NULL};
    (void)stream;
    if (request->message_case == SOUK__V1__STREAM_STOCK_UPDATES_REQUEST__MESSAGE_OPEN) {
        taken.open = request->open;
    } else if (request->message_case ==
               SOUK__V1__STREAM_STOCK_UPDATES_REQUEST__MESSAGE_BARRIER) {
        taken.barrier = request->barrier;
    } else if (request->message_case ==
               SOUK__V1__STREAM_STOCK_UPDATES_REQUEST__MESSAGE_BATCH) {
        taken.batch = request->batch;
    }
    source_run_take(user, &taken);
}

const struct service *source_run_service(const struct source_run *run)
{
    return run->service;
}

static void source_starting(struct runtime_task *task, struct moment now)
{
    struct source_run *run = CONTAINER_OF(task, struct source_run, starting);
    run->heard_us = now.monotonic_us;
    source_set_timer(run);
}

static void source_run_open(struct rpc_stream *stream, void *context)
{
    static const struct source_kind stock = {
        .take = source_message_take,
        .explain = source_message_explain,
        .send = souk__v1__stock_service__stream_stock_updates__send};
    source_run_open_as(stream, context, &stock);
}

void source_run_open_as(struct rpc_stream *stream, struct service *service,
                        const struct source_kind *kind)
{
    struct source_run *run = memory_zalloc(sizeof *run);
    unsigned turn =
        atomic_fetch_add_explicit(&service->next_loop, 1, memory_order_relaxed);
    run->service = service;
    run->kind = kind;
    run->stream = rpc_stream_ref(stream);
    run->home = turn % runtime_loop_count(service->runtime);
    run->window = (unsigned)service->settings->stream_credit_max;
    run->intake.service = service;
    list_init(&run->arrivals);
    source_flow_init(&run->flow,
                     &(struct source_flow_options){.credit_max = run->window});
    arena_init(&run->log.arena, NULL, 0, 0);
    rpc_stream_set_window(stream, run->window);
    rpc_stream_set_user(stream, run);
    source_post(run, &run->starting, source_starting);
}

RPC_STREAM(stock, stream_stock_updates) = {
    .open = source_run_open, .message = source_run_message, .events = SOURCE_RUN_EVENTS};
