/* SPDX-License-Identifier: Apache-2.0 */
#include "server/node/history.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "proto/rpc/rpc_server.h"
#include "proto/souk/internal/v1/history.pb-c.h"
#include "server/node/change_log.h"
#include "server/node/gauges_files.h"
#include "server/node/traffic_ring.h"
#include "server/runtime/system_clock.h"
#include "server/service/convert/reply.h"
#include "shard/base/assert.h"
#include "shard/base/memory.h"
#include "shard/query/message.h"
#include "shard/storage/file.h"

enum {
    HISTORY_METHODS_MS = 60000, /* methods are reported for one to two such periods */
};

struct history_method {
    const char *path;
    size_t index;          /* for rpc_server_count */
    struct traffic now;    /* since the start */
    struct traffic old[2]; /* at the starts of this period and of the one before */
};

struct history_files {
    struct file_space space;
    struct certificate_file certificates[CERTIFICATE_FILES_MAX];
    size_t certificate_count;
};

/* It belongs to the loop of the metadata group, except where noted. */
struct history {
    const struct settings *settings;
    struct runtime *runtime;
    uint64_t node_id;
    unsigned loop;
    struct runtime_task start;
    struct runtime_task stop;
    bool stopped;

    const struct rpc_server *server;
    struct runtime_timer timer;
    uint64_t start_us;
    struct history_method *methods;
    size_t method_count;
    struct traffic total; /* since the start */
    struct traffic_ring ring;

    struct runtime_watcher watcher;
    struct shard_call call;
    struct replica_query query;
    struct replica_answer answer;
    struct arena arena;
    bool reading;
    bool outdated; /* the metadata has changed since the last read began */
    bool known;    /* `directory` has been read */
    struct directory directory;
    struct change_log changes;

    /* Files can block, so a job reads them. */
    struct runtime_job job;
    _Atomic bool job_running;
    pthread_mutex_t lock; /* of `files` */
    struct history_files files;
};

/* --- Requests -------------------------------------------------------------------------- */

static void history_find_methods(struct history *history)
{
    struct rpc_method_count count;
    size_t all = 0;
    while (rpc_server_count(history->server, all, &count)) {
        all++;
    }
    history->methods = memory_zalloc((all + 1) * sizeof *history->methods);
    for (size_t i = 0; rpc_server_count(history->server, i, &count); i++) {
        if (strstr(count.path, "/souk.v1.") != NULL &&
            strstr(count.path, ".ClusterService/") == NULL &&
            strstr(count.path, ".ConsoleService/") == NULL &&
            strstr(count.path, "/GetEvidenceStatus") == NULL) {
            history->methods[history->method_count++] =
                (struct history_method){.path = count.path, .index = i};
        }
    }
}

static void history_sample(struct history *history)
{
    struct moment now = system_clock_cluster_now();
    uint64_t duration_ms = (now.monotonic_us - history->start_us) / 1000;
    struct traffic total = {0};
    struct rpc_method_count count;
    for (size_t i = 0; i < history->method_count; i++) {
        struct history_method *method = &history->methods[i];
        bool found = rpc_server_count(history->server, method->index, &count);
        ASSERT(found);
        method->now = (struct traffic){duration_ms, count.ended, count.refused, {0}};
        memcpy(method->now.latencies, count.buckets, sizeof count.buckets);
        if (duration_ms - method->old[0].duration_ms >= HISTORY_METHODS_MS) {
            method->old[1] = method->old[0];
            method->old[0] = method->now;
        }
        traffic_add(&total, &method->now);
    }
    total.duration_ms = duration_ms;
    const struct traffic change = traffic_since(&history->total, &total);
    traffic_ring_add(&history->ring, now.wall_ms, &change);
    history->total = total;
}

/* --- Changes --------------------------------------------------------------------------- */

static void history_read_metadata(struct history *history);

static void history_metadata_read(struct shard_call *call)
{
    struct history *history = CONTAINER_OF(call, struct history, call);
    struct directory fresh;
    directory_init(&fresh);
    bool read = call->status == STATUS_OK &&
                directory_decode(history->answer.directory, &fresh) == STATUS_OK;
    if (read && history->known) {
        change_log_compare(&history->changes, &history->directory, &fresh,
                           call->stamp.log_time_ms);
    }
    if (read) {
        directory_copy(&history->directory, &fresh);
        history->known = true;
    }
    directory_close(&fresh);
    arena_reset(&history->arena);
    history->reading = false;
    if (read) {
        history_read_metadata(history);
    } else {
        history->outdated = true; /* the timer tries again */
    }
}

static void history_read_metadata(struct history *history)
{
    if (history->reading || !history->outdated || history->stopped) {
        return;
    }
    history->query = (struct replica_query){.kind = REPLICA_QUERY_DIRECTORY};
    shard_call_init_read(&history->call, DIRECTORY_SHARD_ID, &history->query,
                         &history->answer);
    history->call.at_node = history->node_id;
    history->call.arena = &history->arena;
    history->call.done = history_metadata_read;
    history->reading = runtime_submit(history->runtime, &history->call) == STATUS_OK;
    history->outdated = !history->reading;
}

static void history_metadata_moved(struct runtime_watcher *watcher, struct moment now)
{
    struct history *history = CONTAINER_OF(watcher, struct history, watcher);
    (void)now;
    history->outdated = true;
    history_read_metadata(history);
}

/* --- Files ----------------------------------------------------------------------------- */

static bool history_read_files(struct runtime_job *job)
{
    struct history *history = CONTAINER_OF(job, struct history, job);
    struct history_files files = {0};
    if (file_system_space(file_system_posix(), history->settings->dir, &files.space) !=
        STATUS_OK) {
        files.space = (struct file_space){0};
    }
    files.certificate_count =
        certificate_files_read(history->settings, files.certificates);
    pthread_mutex_lock(&history->lock);
    history->files = files;
    pthread_mutex_unlock(&history->lock);
    atomic_store(&history->job_running, false);
    return true;
}

/* --- The report ------------------------------------------------------------------------ */

/* Never NULL, unless the reply has failed. */
static void *report_message(struct reply *reply, const ProtobufCMessageDescriptor *type)
{
    void *message = reply_alloc(reply, type->sizeof_message);
    if (message != NULL) {
        protobuf_c_message_init(type, message);
    }
    return message;
}

static Souk__Internal__V1__TrafficCount *
report_traffic(struct reply *reply, const char *method, const struct traffic *traffic)
{
    size_t buckets = METRIC_BUCKETS;
    while (buckets > 0 && traffic->latencies[buckets - 1] == 0) {
        buckets--;
    }
    Souk__Internal__V1__TrafficCount *count =
        report_message(reply, &souk__internal__v1__traffic_count__descriptor);
    uint64_t *latencies = reply_alloc(reply, (buckets + 1) * sizeof *latencies);
    if (!reply->failed) {
        count->method = reply_text(reply, slice_from_string(method));
        count->duration_ms = traffic->duration_ms;
        count->calls = traffic->calls;
        count->errors = traffic->errors;
        count->latencies =
            memcpy(latencies, traffic->latencies, buckets * sizeof *latencies);
        count->n_latencies = buckets;
    }
    return count;
}

static void report_requests(const struct history *history, struct reply *reply,
                            const Souk__Internal__V1__NodeHistoryRequest *request,
                            Souk__Internal__V1__NodeHistoryResponse *out)
{
    out->points = reply_alloc(reply, (request->points + 1) * sizeof(void *));
    for (uint32_t i = 0; i < request->points && !reply->failed; i++) {
        const struct traffic sum = traffic_ring_sum(
            &history->ring, request->start_ms + (int64_t)i * request->step_ms,
            request->step_ms);
        out->points[out->n_points++] = report_traffic(reply, "", &sum);
    }
    out->methods = reply_alloc(reply, (history->method_count + 1) * sizeof(void *));
    for (size_t i = 0; i < history->method_count && !reply->failed; i++) {
        const struct history_method *method = &history->methods[i];
        const struct traffic recent = traffic_since(&method->old[1], &method->now);
        if (recent.calls > 0) {
            out->methods[out->n_methods++] =
                report_traffic(reply, method->path + 1, &recent);
        }
    }
}

static void report_changes(const struct history *history, struct reply *reply,
                           Souk__Internal__V1__NodeHistoryResponse *out)
{
    const struct change *change;
    out->changes = reply_alloc(reply, CHANGE_LOG_MAX * sizeof(void *));
    while ((change = change_log_at(&history->changes, out->n_changes)) != NULL) {
        Souk__V1__ClusterChange *message =
            report_message(reply, &souk__v1__cluster_change__descriptor);
        uint64_t *children = reply_alloc(reply, sizeof change->child_ids);
        if (reply->failed) {
            return;
        }
        message->time = reply_time(reply, change->time_ms);
        message->action = reply_text(reply, slice_from_string(change->action));
        message->shard_id = change->shard_id;
        message->node = reply_text(reply, slice_from_string(change->node));
        message->from_node = reply_text(reply, slice_from_string(change->from_node));
        message->child_shard_ids =
            memcpy(children, change->child_ids, sizeof change->child_ids);
        message->n_child_shard_ids = children[0] != 0 ? 2 : 0;
        message->generation = change->generation;
        out->changes[out->n_changes++] = message;
    }
}

static void report_machine(struct history *history, struct reply *reply,
                           Souk__V1__NodeHistory *node)
{
    pthread_mutex_lock(&history->lock);
    const struct history_files files = history->files;
    pthread_mutex_unlock(&history->lock);
    node->start_time = reply_time(reply, system_clock_cluster_now().wall_ms -
                                             (int64_t)history->total.duration_ms);
    node->memory_bytes = (uint64_t)metric_value(METRIC_MEMORY);
    node->memory_budget_bytes = (uint64_t)metric_value(METRIC_MEMORY_BUDGET);
    node->scrub_time = reply_time(reply, metric_value(METRIC_SCRUB_COMPLETED) * 1000);
    node->disk_size_bytes = files.space.total_bytes;
    node->disk_used_bytes = files.space.total_bytes - files.space.free_bytes;
    node->disk_limit_bytes =
        files.space.total_bytes * (uint64_t)history->settings->disk_full_percent / 100;
    node->certificates = reply_alloc(reply, CERTIFICATE_FILES_MAX * sizeof(void *));
    for (size_t i = 0; i < files.certificate_count; i++) {
        const struct certificate_file *file = &files.certificates[i];
        Souk__V1__CertificateExpiry *expiry =
            report_message(reply, &souk__v1__certificate_expiry__descriptor);
        if (!reply->failed) {
            expiry->setting = reply_text(reply, slice_from_string(file->setting));
            expiry->expire_time = reply_time(reply, file->expiry_s * 1000);
            node->certificates[node->n_certificates++] = expiry;
        }
    }
}

struct report {
    struct runtime_task task;
    struct history *history;
    struct shard_call *call;
    struct slice request;
    int64_t clock_ms;
};

static enum status report_write(const struct report *report)
{
    struct history *history = report->history;
    struct reply reply = {.arena = report->call->arena};
    Souk__Internal__V1__NodeHistoryResponse response =
        SOUK__INTERNAL__V1__NODE_HISTORY_RESPONSE__INIT;
    Souk__V1__NodeHistory node = SOUK__V1__NODE_HISTORY__INIT;
    ProtobufCMessage *message;
    if (history->methods == NULL || history->stopped) {
        return STATUS_UNREACHABLE;
    }
    TRY(message_unpack(&souk__internal__v1__node_history_request__descriptor,
                       report->request, reply.arena, &message));
    const Souk__Internal__V1__NodeHistoryRequest *request = (const void *)message;
    if (request->points > TRAFFIC_SLOTS || request->start_ms > INT64_MAX / 2) {
        return STATUS_INVALID;
    }
    history_sample(history);
    response.node = &node;
    response.clock_ms = report->clock_ms;
    report_machine(history, &reply, &node);
    report_requests(history, &reply, request, &response);
    report_changes(history, &reply, &response);
    return reply.failed ? STATUS_TOO_LARGE
                        : message_pack(&response.base, reply.arena, &report->call->reply);
}

static void report_run(struct runtime_task *task, struct moment now)
{
    struct report *report = CONTAINER_OF(task, struct report, task);
    struct shard_call *call = report->call;
    (void)now;
    call->status = report_write(report);
    free(report);
    call->done(call);
}

void history_serve(struct history *history, struct shard_call *call, struct slice request)
{
    struct report *report = memory_alloc(sizeof *report);
    *report = (struct report){.task.run = report_run,
                              .history = history,
                              .call = call,
                              .request = request,
                              .clock_ms = system_clock_wall_ms()};
    runtime_post(history->runtime, history->loop, &report->task);
}

/* --- Life ------------------------------------------------------------------------------ */

/* At the end of each slot. */
static void history_tick(struct runtime_timer *timer, struct moment now)
{
    struct history *history = CONTAINER_OF(timer, struct history, timer);
    if (history->stopped) {
        return;
    }
    history_sample(history);
    history_read_metadata(history);
    if (!atomic_exchange(&history->job_running, true)) {
        runtime_offload(history->runtime, &history->job);
    }
    uint64_t into_ms = (uint64_t)system_clock_cluster_now().wall_ms % TRAFFIC_SLOT_MS;
    runtime_timer_set(history->runtime, history->loop, timer,
                      now.monotonic_us + (TRAFFIC_SLOT_MS - into_ms) * 1000);
}

static void history_begin(struct runtime_task *task, struct moment now)
{
    struct history *history = CONTAINER_OF(task, struct history, start);
    history->start_us = now.monotonic_us;
    history->outdated = true;
    history_find_methods(history);
    runtime_watch(history->runtime, history->loop, &history->watcher);
    history_tick(&history->timer, now);
}

static void history_end(struct runtime_task *task, struct moment now)
{
    struct history *history = CONTAINER_OF(task, struct history, stop);
    (void)now;
    history->stopped = true;
    runtime_unwatch(&history->watcher);
}

struct history *history_new(const struct settings *settings, struct runtime *runtime,
                            uint64_t node_id)
{
    struct history *history = memory_zalloc(sizeof *history);
    bool hosted = runtime_loop_of(runtime, DIRECTORY_SHARD_ID, &history->loop);
    ASSERT(hosted);
    history->settings = settings;
    history->runtime = runtime;
    history->node_id = node_id;
    history->start.run = history_begin;
    history->stop.run = history_end;
    history->timer.fire = history_tick;
    history->timer.lazy = true;
    history->watcher.shard_id = DIRECTORY_SHARD_ID;
    history->watcher.moved = history_metadata_moved;
    history->job.run = history_read_files;
    arena_init(&history->arena, NULL, 0, 0);
    directory_init(&history->directory);
    pthread_mutex_init(&history->lock, NULL);
    return history;
}

void history_start(struct history *history, const struct rpc_server *server)
{
    history->server = server;
    runtime_post(history->runtime, history->loop, &history->start);
}

void history_stop(struct history *history)
{
    if (history != NULL) {
        runtime_post(history->runtime, history->loop, &history->stop);
    }
}

void history_free(struct history *history)
{
    if (history != NULL) {
        pthread_mutex_destroy(&history->lock);
        directory_close(&history->directory);
        arena_close(&history->arena);
        free(history->methods);
        free(history);
    }
}
