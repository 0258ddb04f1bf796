/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/cluster/cluster_conditions.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "proto/souk/v1/cluster.grpc-c.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/reply.h"
#include "shard/base/memory.h"
#include "shard/base/metric.h"
#include "shard/base/steady_clock.h"
#include "shard/replica/message.h"
#include "shard/replica/replica_room.h"

/* The reply is a GetClusterResponse. An earlier release takes the question for the id of an unknown
 * recommendation, and returns NOT_FOUND. */
#define CONDITIONS_QUESTION "conditions"

enum {
    CONDITIONS_WAIT_US = 1000 * 1000,
    CONDITIONS_OF_NODE_MAX = 11 + DIRECTORY_NODES_MAX,
    CONDITIONS_LEAD_FAILING_S = 600, /* a quote lasts as long, so fresh ones fail */
    CONDITIONS_MESSAGE_BYTES = 400,
    CONDITIONS_ARENA_BYTES_MAX = 1 << 20,
};

/* Conditions in the making, and the node that new ones are about. */
struct conditions {
    struct reply reply;
    Souk__V1__GetClusterResponse response;
    size_t capacity;
    uint64_t node_id;
};

static void conditions_init(struct conditions *list, struct arena *arena, size_t capacity)
{
    *list = (struct conditions){.reply.arena = arena,
                                .response = SOUK__V1__GET_CLUSTER_RESPONSE__INIT,
                                .capacity = capacity};
    list->response.conditions = reply_alloc(&list->reply, capacity * sizeof(void *));
}

static void conditions_append(struct conditions *list, Souk__V1__NodeCondition *condition)
{
    if (!list->reply.failed && list->response.n_conditions < list->capacity) {
        list->response.conditions[list->response.n_conditions++] = condition;
    }
}

__attribute__((format(printf, 4, 5))) static void conditions_add(struct conditions *list,
                                                                 const char *reason,
                                                                 bool failing,
                                                                 const char *format, ...)
{
    char message[CONDITIONS_MESSAGE_BYTES];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(message, sizeof message, format, arguments);
    va_end(arguments);
    Souk__V1__NodeCondition *condition = reply_alloc(&list->reply, sizeof *condition);
    if (condition != NULL) {
        souk__v1__node_condition__init(condition);
        condition->node_id = list->node_id;
        condition->reason = reply_text(&list->reply, slice_from_string(reason));
        condition->message = reply_text(&list->reply, slice_from_string(message));
        condition->failing = failing;
        conditions_append(list, condition);
    }
}

/* --- On each node ---------------------------------------------------------------------- */

/* Visits the loops one after another. */
struct conditions_desk {
    struct runtime_task task;
    struct service *service;
    struct shard_call *call;
    unsigned loop;
    unsigned rejecting[STATUS_COUNT]; /* shards led here, by replica_room */
};

static void conditions_of_writes(const struct conditions_desk *desk,
                                 struct conditions *list)
{
    const struct service *service = desk->service;
    if (runtime_disk_full(service->runtime)) {
        conditions_add(list, "DISK_FULL", true,
                       "the disk is over %lld%% full (disk_full_percent), so shards that "
                       "this node leads reject new writes; free space or grow the volume",
                       (long long)service->settings->disk_full_percent);
    }
    if (metric_value(METRIC_MEMORY_FULL) != 0 ||
        desk->rejecting[STATUS_MEMORY_FULL] > 0) {
        conditions_add(list, "MEMORY_FULL", true, "%s", status_text(STATUS_MEMORY_FULL));
    }
    if (desk->rejecting[STATUS_REQUEST_MEMORY_FULL] > 0) {
        conditions_add(list, "REQUEST_MEMORY_FULL", true, "on %u of its shards, %s",
                       desk->rejecting[STATUS_REQUEST_MEMORY_FULL],
                       status_text(STATUS_REQUEST_MEMORY_FULL));
    }
    if (metric_value(METRIC_CAP_LEVEL_1) >= 100) {
        conditions_add(list, "OVERLOADED", true,
                       "a cap of feature level 1 rejects events or profile writes; "
                       "upgrade every node, then run souk cluster finalize");
    } else if (desk->rejecting[STATUS_OVERLOADED] > 0) {
        conditions_add(list, "OVERLOADED", false,
                       "%u of its shards reject writes until the state store catches up; "
                       "if this lasts, check the disk",
                       desk->rejecting[STATUS_OVERLOADED]);
    }
}

static void conditions_of_clocks(struct conditions *list)
{
    long long step_s = metric_value(METRIC_CLOCK_STEP);
    long long error_s = metric_value(METRIC_CLOCK_ERROR);
    long long skew_s = metric_value(METRIC_CLOCK_SKEW);
    long long ahead_s = metric_value(METRIC_LOG_TIME_AHEAD);
    if (step_s != 0) {
        conditions_add(
            list, "CLOCK_STEP", false,
            "the system clock has stepped by %lld s, and the node follows that "
            "only if it lasts; check the clock",
            step_s);
    }
    if (error_s != 0) {
        conditions_add(list, "CLOCK_WRONG", false,
                       "its clock is %lld s %s those of most nodes, so it uses theirs; "
                       "correct the clock",
                       llabs(error_s), error_s > 0 ? "ahead of" : "behind");
    } else if (skew_s * 1000 > CLOCK_SKEW_HARMFUL_MS) {
        conditions_add(list, "CLOCK_SKEW", false,
                       "another node's clock differs from this one's by %lld s; "
                       "synchronize the clocks",
                       skew_s);
    }
    if (ahead_s * 1000 > CLOCK_SKEW_HARMFUL_MS) {
        conditions_add(list, "LOG_TIME_AHEAD", ahead_s > CONDITIONS_LEAD_FAILING_S,
                       "log time is %lld s ahead of this node's clock; if the clock is "
                       "right, repair the store with soukd --recover --rewind-time",
                       ahead_s);
    }
}

static enum status conditions_of_node(const struct conditions_desk *desk)
{
    const struct service_options *options = &desk->service->options;
    struct shard_call *call = desk->call;
    struct service_node_state state;
    struct conditions list;
    options->inspect(options->user, &state);
    conditions_init(&list, call->arena, CONDITIONS_OF_NODE_MAX);
    list.node_id = options->node_id;
    if (state.why_unready != NULL) {
        conditions_add(&list, "NOT_READY", true, "%s", state.why_unready);
    }
    conditions_of_writes(desk, &list);
    conditions_of_clocks(&list);
    for (size_t i = 0; i < state.unreachable_count; i++) {
        conditions_add(&list, "PEER_UNREACHABLE", false,
                       "no direct connection with node %llu in both directions; if that "
                       "node runs, check the network between their peer ports",
                       (unsigned long long)state.unreachable_ids[i]);
    }
    if (state.peer_tls_warning != NULL) {
        conditions_add(&list, "PLAINTEXT_PEERS", false, "%s", state.peer_tls_warning);
    }
    return list.reply.failed
               ? STATUS_TOO_LARGE
               : message_pack(&list.response.base, call->arena, &call->reply);
}

static void conditions_desk_run(struct runtime_task *task, struct moment now)
{
    struct conditions_desk *desk = CONTAINER_OF(task, struct conditions_desk, task);
    struct runtime *runtime = desk->service->runtime;
    const struct shard_host *host = runtime_host(runtime, desk->loop);
    struct shard_call *call = desk->call;
    (void)now;
    for (size_t i = 0; i < host_replica_count(host); i++) {
        desk->rejecting[replica_room(host_replica_at(host, i))]++;
    }
    if (++desk->loop < runtime_loop_count(runtime)) {
        runtime_post(runtime, desk->loop, task);
        return;
    }
    call->status = conditions_of_node(desk);
    free(desk);
    call->done(call);
}

bool conditions_desk_serve(struct service *service, struct shard_call *call)
{
    if (!slice_equal(call->question, slice_from_string(CONDITIONS_QUESTION))) {
        return false;
    }
    struct conditions_desk *desk = memory_zalloc(sizeof *desk);
    desk->task.run = conditions_desk_run;
    desk->service = service;
    desk->call = call;
    runtime_post(service->runtime, 0, &desk->task);
    return true;
}

/* --- On the node that was called ------------------------------------------------------- */

struct survey_part {
    struct survey *survey;
    struct shard_call call;
    struct arena arena;
};

struct survey {
    struct edge edge;
    struct shard_call call; /* for the directory */
    struct replica_query query;
    struct replica_answer answer;
    _Atomic(size_t) open;
    size_t part_count;
    struct survey_part *parts;
};

static void survey_collect(struct conditions *list, const struct shard_call *call)
{
    ProtobufCMessage *message = NULL;
    list->node_id = call->at_node;
    if (call->status == STATUS_OK &&
        message_unpack(&souk__v1__get_cluster_response__descriptor, call->reply,
                       list->reply.arena, &message) == STATUS_OK) {
        const Souk__V1__GetClusterResponse *report = (const void *)message;
        for (size_t i = 0; i < report->n_conditions; i++) {
            conditions_append(list, report->conditions[i]);
        }
    } else if (call->status != STATUS_NOT_FOUND) {
        /* Whether it is down or only slow shows in its replicas. */
        conditions_add(list, "NO_RESPONSE", false,
                       "it did not report its condition; check that it runs");
    }
}

static void survey_part_ended(struct survey *survey)
{
    struct conditions list;
    if (atomic_fetch_sub(&survey->open, 1) != 1) {
        return;
    }
    conditions_init(&list, survey->edge.arena,
                    survey->part_count * CONDITIONS_OF_NODE_MAX);
    for (size_t i = 0; i < survey->part_count; i++) {
        survey_collect(&list, &survey->parts[i].call);
        arena_close(&survey->parts[i].arena);
    }
    if (list.reply.failed) {
        edge_fail_memory(&survey->edge);
    } else {
        souk__v1__cluster_service__get_cluster__reply(survey->edge.rpc, &list.response);
    }
}

static void survey_part_done(struct shard_call *call)
{
    survey_part_ended(CONTAINER_OF(call, struct survey_part, call)->survey);
}

static void survey_ask(struct survey *survey, struct survey_part *part, uint64_t node_id)
{
    struct service *service = survey->edge.service;
    struct shard_call *call = &part->call;
    uint64_t wait_us = (uint64_t)rpc_call_time_left_us(survey->edge.rpc) / 2;
    part->survey = survey;
    arena_init(&part->arena, NULL, 0, CONDITIONS_ARENA_BYTES_MAX);
    shard_call_init_node(call, node_id, slice_from_string(CONDITIONS_QUESTION));
    call->arena = &part->arena;
    call->deadline_us = service_now().monotonic_us +
                        (wait_us < CONDITIONS_WAIT_US ? wait_us : CONDITIONS_WAIT_US);
    call->done = survey_part_done;
    if (node_id == service->options.node_id) {
        (void)conditions_desk_serve(service, call);
        return;
    }
    enum status status = runtime_submit(service->runtime, call);
    if (status != STATUS_OK) {
        call->status = status;
        survey_part_ended(survey);
    }
}

static void survey_ask_all(struct survey *survey, const struct directory *directory)
{
    /* A standalone store lists no node. */
    size_t count = directory->node_count > 0 ? directory->node_count : 1;
    survey->parts = arena_zalloc(survey->edge.arena, count * sizeof *survey->parts);
    if (survey->parts == NULL) {
        edge_fail_memory(&survey->edge);
        return;
    }
    survey->part_count = count;
    atomic_init(&survey->open, count + 1);
    for (size_t i = 0; i < count; i++) {
        survey_ask(survey, &survey->parts[i],
                   directory->node_count > 0 ? directory->nodes[i].node_id
                                             : survey->edge.service->options.node_id);
    }
    survey_part_ended(survey);
}

static void survey_nodes_known(struct shard_call *call)
{
    struct survey *survey = CONTAINER_OF(call, struct survey, call);
    struct directory directory;
    directory_init(&directory);
    enum status status = call->status != STATUS_OK
                             ? call->status
                             : directory_decode(survey->answer.directory, &directory);
    if (status == STATUS_OK) {
        survey_ask_all(survey, &directory);
    } else {
        edge_fail_status(&survey->edge, status);
    }
    directory_close(&directory);
}

void cluster_get_conditions(struct service *service, struct rpc_call *rpc)
{
    struct edge edge;
    if (!edge_begin(&edge, service, rpc)) {
        return;
    }
    struct survey *survey = arena_zalloc(edge.arena, sizeof *survey);
    if (survey == NULL) {
        edge_fail_memory(&edge);
        return;
    }
    survey->edge = edge;
    survey->query.kind = REPLICA_QUERY_DIRECTORY;
    shard_call_init_read(&survey->call, DIRECTORY_SHARD_ID, &survey->query,
                         &survey->answer);
    survey->call.arena = edge.arena;
    survey->call.deadline_us = edge.deadline_us;
    survey->call.done = survey_nodes_known;
    enum status status = runtime_submit(service->runtime, &survey->call);
    if (status != STATUS_OK) {
        edge_fail_status(&survey->edge, status);
    }
}
