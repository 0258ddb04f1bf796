/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/cluster/cluster_conditions.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/souk/v1/cluster.grpc-c.h"
#include "server/runtime/scrubber.h"
#include "server/service/call/service_private.h"
#include "server/service/cluster/last_backup.h"
#include "server/service/convert/reply.h"
#include "shard/base/memory.h"
#include "shard/base/metric.h"
#include "shard/base/steady_clock.h"
#include "shard/placement/split.h"
#include "shard/query/message.h"
#include "shard/replica/replica_room.h"
#include "shard/replica/replica_split.h"

/* The reply is a GetClusterResponse. An earlier release takes the question for the id of an unknown
 * recommendation, and returns NOT_FOUND. */
#define CONDITIONS_QUESTION "conditions"
/* Evidence fills whatever memory there is, so a node is small only while another has room. Callers
 * never see the second reason. */
#define REASON_SMALL "SMALL_NODE"
#define REASON_ROOMY "ROOMY_NODE"

enum {
    CONDITIONS_WAIT_US = 1000 * 1000,
    CONDITIONS_OF_NODE_MAX = 16 + DIRECTORY_NODES_MAX,
    CONDITIONS_LEAD_FAILING_S = 600, /* a quote lasts as long, so fresh ones fail */
    CONDITIONS_SATURATED_PERCENT = 85,
    CONDITIONS_MESSAGE_BYTES = 400,
    CONDITIONS_JOURNAL_AGE_S = 120,
    CONDITIONS_FIRST_BACKUP_S = 3600, /* as in the alert SoukBackupMissing */
    /* Of souk_memory_evidence_share_percent, as in the alert SoukSmallNode. */
    CONDITIONS_SMALL_PERCENT = 85,
    CONDITIONS_ROOMY_PERCENT = 65,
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
    REPLY_ROOM(&list->reply, list->response.conditions, capacity);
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
        condition->reason = reply_string(&list->reply, reason);
        condition->message = reply_string(&list->reply, message);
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
    unsigned data_replicas;
    uint32_t advised_shards; /* split_advised_count */
    uint64_t
        saturated_shard_id; /* on a saturated loop, a SKU shard if there is one; or 0 */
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

static void conditions_of_crashes(const struct service *service,
                                  enum shard_map_table table, struct conditions *list)
{
    for (unsigned i = 0; i < shard_map_count(service->map, table); i++) {
        const struct applying entry = runtime_stopped_at(
            service->runtime, shard_map_range(service->map, table, i)->shard_id);
        if (entry.index != 0) {
            conditions_add(
                list, "REPLICA_STOPPED", true,
                "shard %llu is stopped here, because the log entry at index %llu crashes "
                "this build; see docs/operations.md#a-crash-in-apply",
                (unsigned long long)entry.shard_id, (unsigned long long)entry.index);
        }
    }
}

/* One shard is split at a time, so the first one is enough. */
static void conditions_of_splits(const struct service *service,
                                 enum shard_map_table table, struct conditions *list)
{
    const struct shard_map *map = shard_map_newest(service->map);
    for (unsigned i = 0; i < shard_map_count(map, table); i++) {
        const uint64_t shard_id = shard_map_range(map, table, i)->shard_id;
        if (runtime_shard_is_splitting(service->runtime, shard_id)) {
            conditions_add(list, "SHARD_SPLITTING", false,
                           "shard %llu is paused by a split; its requests wait until "
                           "most replicas have loaded the two halves",
                           (unsigned long long)shard_id);
            return;
        }
    }
}

static void conditions_of_capacity(const struct conditions_desk *desk,
                                   struct conditions *list)
{
    if (desk->saturated_shard_id != 0) {
        conditions_add(
            list, "LOOP_SATURATED", false,
            "the loop that runs shard %llu uses a whole core; if this lasts, %ssplit the "
            "shard "
            "(docs/scaling.md#split-shards), which gives each half another loop",
            (unsigned long long)desk->saturated_shard_id,
            runtime_loop_count(desk->service->runtime) == 1 ? "raise shard_loops and "
                                                            : "");
    }
    if (desk->data_replicas == 0 && desk->advised_shards > 0) {
        conditions_add(list, "TOO_FEW_SHARDS", false,
                       "it holds no data, because there are too few shards to spread; "
                       "raise shards.sku or shards.customer to %u",
                       desk->advised_shards);
    }
}

static void conditions_of_files(const struct service *service, struct conditions *list)
{
    conditions_of_crashes(service, SHARD_MAP_SKU, list);
    conditions_of_crashes(service, SHARD_MAP_CUSTOMER, list);
    struct scrubber_state state;
    scrubber_look(service->options.scrubber, &state);
    if (state.damaged_count > 0) {
        conditions_add(list, "STORAGE_DAMAGED", true,
                       "a scrub found damage in %s%s; " SCRUBBER_REMEDY, state.names[0],
                       state.damaged_count > 1 ? " and other files" : "");
    }
}

static void conditions_of_evidence(struct conditions *list)
{
    long long percent = metric_value(METRIC_MEMORY_EVIDENCE_SHARE);
    if (percent >= CONDITIONS_SMALL_PERCENT) {
        conditions_add(
            list, REASON_SMALL, false,
            "evidence takes %lld%% of its share of this node's budget of %lld MiB, "
            "while other nodes have room, and every replica evicts to fit the "
            "smallest; raise its memory_budget_bytes, or add a larger node in its "
            "zone to the manifest",
            percent, (long long)metric_value(METRIC_MEMORY_BUDGET) >> 20);
    } else if (percent > 0 && percent < CONDITIONS_ROOMY_PERCENT) {
        conditions_add(list, REASON_ROOMY, false, "%lld%%", percent);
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
    conditions_of_files(desk->service, &list);
    conditions_of_splits(desk->service, SHARD_MAP_SKU, &list);
    conditions_of_splits(desk->service, SHARD_MAP_CUSTOMER, &list);
    conditions_of_capacity(desk, &list);
    conditions_of_evidence(&list);
    conditions_of_clocks(&list);
    for (size_t i = 0; i < state.unreachable_count; i++) {
        conditions_add(&list, "PEER_UNREACHABLE", false,
                       "no direct connection with node %s in both directions; if that "
                       "node runs, check the network between their peer ports, and its "
                       "log for a refusal",
                       service_node_label(desk->service, state.unreachable_ids[i]).text);
    }
    if (state.peer_tls_warning != NULL) {
        conditions_add(&list, "PLAINTEXT_PEERS", false, "%s", state.peer_tls_warning);
    }
    return list.reply.failed
               ? STATUS_TOO_LARGE
               : message_pack(&list.response.base, call->arena, &call->reply);
}

static void conditions_visit(struct conditions_desk *desk, const struct replica *replica)
{
    const struct shard_map *map = shard_map_newest(desk->service->map);
    desk->rejecting[replica_room(replica)]++;
    if (replica_kind(replica) == REPLICA_DIRECTORY) {
        desk->advised_shards = split_advised_count(
            &replica_directory(replica)->spec, shard_map_count(map, SHARD_MAP_SKU),
            shard_map_count(map, SHARD_MAP_CUSTOMER));
        return;
    }
    desk->data_replicas++;
    if (runtime_loop_cpu_percent(desk->service->runtime, desk->loop) >=
            CONDITIONS_SATURATED_PERCENT &&
        (desk->saturated_shard_id == 0 || replica_kind(replica) == REPLICA_SKU)) {
        desk->saturated_shard_id = replica_shard_id(replica);
    }
}

static void conditions_desk_run(struct runtime_task *task, struct moment now)
{
    struct conditions_desk *desk = CONTAINER_OF(task, struct conditions_desk, task);
    struct runtime *runtime = desk->service->runtime;
    const struct shard_host *host = runtime_host(runtime, desk->loop);
    struct shard_call *call = desk->call;
    (void)now;
    for (size_t i = 0; i < host_replica_count(host); i++) {
        conditions_visit(desk, host_replica_at(host, i));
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

struct node_answer {
    struct runtime_task task;
    struct shard_call *call;
};

static void node_answer_end(struct runtime_task *task, struct moment now)
{
    struct node_answer *pending = CONTAINER_OF(task, struct node_answer, task);
    struct shard_call *call = pending->call;
    (void)now;
    free(pending);
    call->done(call);
}

bool cluster_question_is(const struct shard_call *call, const char *prefix)
{
    size_t size = strlen(prefix);
    return call->question.size >= size && memcmp(call->question.data, prefix, size) == 0;
}

bool cluster_answer_node(struct service *service, struct shard_call *call,
                         const char *prefix, cluster_node_answer *answer)
{
    size_t size = strlen(prefix);
    if (!cluster_question_is(call, prefix)) {
        return false;
    }
    call->status = answer(
        service, call, slice_of(call->question.data + size, call->question.size - size));
    struct node_answer *pending = memory_zalloc(sizeof *pending);
    pending->task.run = node_answer_end;
    pending->call = call;
    runtime_post(service->runtime, 0, &pending->task);
    return true;
}

/* --- On the node that was called ------------------------------------------------------- */

static void survey_collect(struct conditions *list, const struct shard_request *part)
{
    const Souk__V1__GetClusterResponse *report = part->response;
    list->node_id = part->to.node_id;
    if (part->status == STATUS_OK) {
        for (size_t i = 0; i < report->n_conditions; i++) {
            conditions_append(list, report->conditions[i]);
        }
    } else if (part->status != STATUS_NOT_FOUND) {
        /* Whether it is down or only slow shows in its replicas. */
        conditions_add(list, "NO_RESPONSE", false,
                       "it did not report its condition; check that it runs");
    }
}

static void survey_compare_memory(Souk__V1__GetClusterResponse *response)
{
    bool any_roomy = false;
    size_t kept = 0;
    for (size_t i = 0; i < response->n_conditions; i++) {
        any_roomy =
            any_roomy || strcmp(response->conditions[i]->reason, REASON_ROOMY) == 0;
    }
    for (size_t i = 0; i < response->n_conditions; i++) {
        const char *reason = response->conditions[i]->reason;
        if (strcmp(reason, REASON_ROOMY) != 0 &&
            (any_roomy || strcmp(reason, REASON_SMALL) != 0)) {
            response->conditions[kept++] = response->conditions[i];
        }
    }
    response->n_conditions = kept;
}

static void survey_backups(struct conditions *list, const struct service *service)
{
    long long max_age_s = service->settings->backup_max_age_s;
    if (max_age_s == 0 || service_cluster_level(service) < FEATURE_LEVEL_3) {
        return;
    }
    const Souk__V1__VerifiedBackup *last =
        last_backup_get(service->last_backup, list->reply.arena);
    long long since_s =
        last != NULL ? last->create_time->seconds : service->options.start_ms / 1000;
    long long age_s = service_now().wall_ms / 1000 - since_s;
    list->node_id = 0;
    if (last == NULL && (age_s > max_age_s || age_s > CONDITIONS_FIRST_BACKUP_S)) {
        conditions_add(list, "NO_BACKUP", false,
                       "no verified backup has been recorded; schedule souk backup run, "
                       "or set backup_max_age_s to 0");
    } else if (last != NULL && age_s > max_age_s) {
        conditions_add(list, "BACKUP_OLD", false,
                       "the last verified backup is %lld h %lld min old, which is over "
                       "backup_max_age_s; check the job that runs souk backup run",
                       age_s / 3600, age_s / 60 % 60);
    }
}

static void survey_journal(struct conditions *list, const struct service *service)
{
    const Souk__V1__VerifiedBackup *last =
        last_backup_get(service->last_backup, list->reply.arena);
    if (last == NULL || last->journal == NULL || last->journal->ship_time == NULL) {
        return;
    }
    long long age_s = service_now().wall_ms / 1000 - last->journal->ship_time->seconds;
    list->node_id = 0;
    if (last->journal->replay_pending) {
        conditions_add(
            list, "REPLAY_PENDING", false,
            "the restored cluster serves no shoppers yet; run souk backup replay");
    } else if (age_s > CONDITIONS_JOURNAL_AGE_S) {
        conditions_add(list, "JOURNAL_OLD", false,
                       "the stored journal is %lld min old; check the service that runs "
                       "souk backup journal",
                       age_s / 60);
    }
}

static void survey_archive(struct conditions *list, const struct service *service)
{
    const int64_t stored_s = last_backup_archived_s(service->last_backup);
    const long long age_s = service_now().wall_ms / 1000 - stored_s;
    list->node_id = 0;
    if (stored_s != 0 && age_s > CONDITIONS_JOURNAL_AGE_S) {
        conditions_add(list, "ARCHIVE_OLD", false,
                       "a restore would lose the last %lld min; check the service that "
                       "runs souk backup archive",
                       age_s / 60);
    }
}

static void survey_reply(struct edge_many *many)
{
    struct conditions list;
    conditions_init(&list, many->edge.arena,
                    (size_t)many->scatter.part_count * CONDITIONS_OF_NODE_MAX);
    for (unsigned p = 0; p < many->scatter.part_count; p++) {
        survey_collect(&list, many->scatter.parts[p]);
    }
    survey_backups(&list, many->edge.service);
    survey_journal(&list, many->edge.service);
    survey_archive(&list, many->edge.service);
    if (list.reply.failed) {
        edge_fail_memory(&many->edge);
    } else {
        survey_compare_memory(&list.response);
        edge_reply(&many->edge, NULL, &list.response.base);
    }
}

static void survey_nodes_known(struct edge_many *many)
{
    cluster_ask_nodes(many, CONDITIONS_QUESTION, NULL,
                      &souk__v1__get_cluster_response__descriptor, CONDITIONS_WAIT_US,
                      survey_reply);
}

struct slice cluster_question(const char *prefix, const ProtobufCMessage *message,
                              struct arena *arena)
{
    size_t size = strlen(prefix);
    uint8_t *bytes = arena_alloc(
        arena,
        size + 1 + (message != NULL ? protobuf_c_message_get_packed_size(message) : 0));
    memcpy(bytes, prefix, size + 1);
    size += message != NULL ? protobuf_c_message_pack(message, bytes + size) : 0;
    return slice_of(bytes, size);
}

void cluster_ask_nodes(struct edge_many *many, const char *prefix,
                       const ProtobufCMessage *message,
                       const ProtobufCMessageDescriptor *response_type,
                       uint64_t wait_max_us, edge_many_finish *finish)
{
    struct scatter *scatter = &many->scatter;
    const struct slice question = cluster_question(prefix, message, scatter->arena);
    uint64_t wait_us = (uint64_t)rpc_call_time_left_us(many->edge.rpc) / 2;
    struct directory directory;
    enum status status =
        shard_request_directory(scatter->parts[scatter->part_count - 1], &directory);
    many->edge.deadline_us =
        service_now().monotonic_us + (wait_us < wait_max_us ? wait_us : wait_max_us);
    for (size_t i = 0; i < directory.node_count; i++) {
        shard_request_node(scatter_add(scatter, to_metadata()),
                           directory.nodes[i].node_id, question, response_type);
    }
    uint64_t self = many->edge.service->options.node_id;
    if (directory_find_node(&directory, self) == NULL) { /* as in a standalone store */
        shard_request_node(scatter_add(scatter, to_metadata()), self, question,
                           response_type);
    }
    directory_close(&directory);
    if (!edge_failed(&many->edge, status)) {
        edge_many_submit(many, finish);
    }
}

void cluster_get_conditions(struct edge_many *many)
{
    scatter_add(&many->scatter, to_metadata())->query.kind = REPLICA_QUERY_DIRECTORY;
    edge_many_submit(many, survey_nodes_known);
}
