/* SPDX-License-Identifier: Apache-2.0 */
/* ReadArchive asks one node after another, because a replica that has left may have the only copy. */
#include "server/service/archive/archive_read.h"

#include <stdlib.h>

#include "proto/mapping/mapping.h"
#include "proto/souk/v1/backup.pb-c.h"
#include "server/service/call/service_private.h"
#include "server/service/cluster/cluster_conditions.h"
#include "server/service/convert/check.h"
#include "shard/base/memory.h"
#include "shard/query/message.h"
#include "shard/replica/archive_log.h"

/* A question to a node is this and a ReadArchiveRequest. An earlier release returns NOT_FOUND. */
#define ARCHIVE_QUESTION "archive:"

/* --- On the node that is asked: a job worker reads the disk and compresses ------------------ */

struct archive_job {
    struct runtime_job job;
    struct service *service;
    struct shard_call *call;
};

static enum status archive_desk_answer(struct service *service, struct shard_call *call,
                                       struct slice packed)
{
    Souk__V1__ReadArchiveResponse response = SOUK__V1__READ_ARCHIVE_RESPONSE__INIT;
    struct archive_page page;
    ProtobufCMessage *message;
    TRY(message_unpack(&souk__v1__read_archive_request__descriptor, packed, call->arena,
                       &message));
    const Souk__V1__ReadArchiveRequest *request = (const void *)message;
    const struct archive_span span = {.shard_id = request->shard_id,
                                      .first_index = request->first_index,
                                      .last_index = request->last_index,
                                      .last_term = request->last_term,
                                      .retired_by = request->split_operation};
    enum status status =
        archive_log_read(service->options.store, service->options.log, &span, &page);
    response.page = mapping_bytes(buffer_slice(&page.payload));
    response.last_index = page.last_index;
    response.complete = page.complete;
    status = status == STATUS_OK ? message_pack(&response.base, call->arena, &call->reply)
                                 : status;
    buffer_close(&page.payload);
    return status;
}

static bool archive_job_run(struct runtime_job *job)
{
    struct archive_job *archive = CONTAINER_OF(job, struct archive_job, job);
    (void)cluster_answer_node(archive->service, archive->call, ARCHIVE_QUESTION,
                              archive_desk_answer);
    free(archive);
    return true;
}

bool archive_desk_serve(struct service *service, struct shard_call *call)
{
    if (!cluster_question_is(call, ARCHIVE_QUESTION)) {
        return false;
    }
    struct archive_job *archive = memory_alloc(sizeof *archive);
    *archive = (struct archive_job){
        .job.run = archive_job_run, .service = service, .call = call};
    runtime_offload(service->runtime, &archive->job);
    return true;
}

/* --- On the node that was called ----------------------------------------------------------- */

struct archive_reading {
    struct edge edge;
    struct scatter scatter;
    const Souk__V1__ReadArchiveRequest *request;
    struct slice question;
    uint64_t node_ids[DIRECTORY_NODES_MAX + 1]; /* in the order of asking */
    size_t node_count;
    size_t asked;
    uint64_t silent_id; /* a node that may have the entries; 0: none */
};

static void reading_add_node(struct archive_reading *reading, uint64_t node_id)
{
    for (size_t i = 0; i < reading->node_count; i++) {
        if (reading->node_ids[i] == node_id) {
            return;
        }
    }
    if (reading->node_count <= DIRECTORY_NODES_MAX) {
        reading->node_ids[reading->node_count++] = node_id;
    }
}

static void reading_refuse(struct archive_reading *reading)
{
    const unsigned long long shard_id = reading->request->shard_id,
                             index = reading->request->first_index;
    if (reading->silent_id != 0) {
        EDGE_FAIL(
            &reading->edge, STATUS_QUORUM_LOST, "",
            "only node %s may have entry %llu of shard %llu, and it does not respond",
            service_node_label(reading->edge.service, reading->silent_id).text, index,
            shard_id);
    } else {
        EDGE_FAIL(&reading->edge, STATUS_RESUME_POINT_COMPACTED, "first_index",
                  "no node has entry %llu of shard %llu; begin again with a new backup",
                  index, shard_id);
    }
}

static void reading_answered(struct scatter *scatter);

static void reading_ask(struct archive_reading *reading)
{
    shard_request_node(scatter_add(&reading->scatter, to_metadata()),
                       reading->node_ids[reading->asked++], reading->question,
                       &souk__v1__read_archive_response__descriptor);
    scatter_run(&reading->scatter, reading_answered);
}

static void reading_answered(struct scatter *scatter)
{
    struct archive_reading *reading =
        CONTAINER_OF(scatter, struct archive_reading, scatter);
    const struct shard_request *part = scatter->parts[0];
    if (part->status == STATUS_OK) {
        edge_reply(&reading->edge, NULL, part->response);
        return;
    }
    if (part->status != STATUS_RESUME_POINT_COMPACTED &&
        part->status != STATUS_NOT_FOUND) {
        reading->silent_id = part->to.node_id;
    }
    if (reading->asked < reading->node_count) {
        reading_ask(reading);
    } else {
        reading_refuse(reading);
    }
}

/* This node comes first, then the shard's own, and last those that it cannot reach. */
static void reading_nodes_known(struct scatter *scatter)
{
    struct archive_reading *reading =
        CONTAINER_OF(scatter, struct archive_reading, scatter);
    const struct service_options *options = &reading->edge.service->options;
    struct directory directory;
    size_t first;
    const enum status status = shard_request_directory(scatter->parts[0], &directory);
    const size_t places =
        directory_shard_places(&directory, reading->request->shard_id, &first);
    reading_add_node(reading, options->node_id);
    for (size_t i = 0; i < places + directory.node_count; i++) {
        const uint64_t node_id = i < places ? directory.places[first + i].node_id
                                            : directory.nodes[i - places].node_id;
        if (options->connected(options->user, node_id)) {
            reading_add_node(reading, node_id);
        }
    }
    for (size_t i = 0; i < directory.node_count; i++) {
        reading_add_node(reading, directory.nodes[i].node_id);
    }
    directory_close(&directory);
    if (!edge_failed(&reading->edge, status)) {
        reading_ask(reading);
    }
}

RPC_INTAKE(ReadArchive, archive_reading, reading)
{
    const bool splits = request->split_operation != 0;
    REJECT_IF(request->shard_id == 0, "shard_id", "is required");
    REJECT_IF(request->first_index == 0, "first_index", "is required");
    REJECT_IF(!splits && request->last_index < request->first_index, "last_index",
              "must not be below first_index");
    REJECT_IF(splits && (request->last_index != 0 || request->last_term != 0),
              "split_operation", "excludes last_index and last_term");
    scatter_init(&reading->scatter, edge);
    reading->request = request;
    reading->question =
        cluster_question(ARCHIVE_QUESTION, &request->base, reading->scatter.arena);
    scatter_add(&reading->scatter, to_metadata())->query.kind = REPLICA_QUERY_DIRECTORY;
    scatter_run(&reading->scatter, reading_nodes_known);
    return STATUS_OK;
}
