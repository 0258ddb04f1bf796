/* SPDX-License-Identifier: Apache-2.0 */
/* CutArchive and RecordArchive. The archive's state is a part of the document of the last backup. */
#include "proto/mapping/mapping.h"
#include "server/coordinator/cut_flow.h"
#include "server/coordinator/shard_layout.h"
#include "server/service/call/document_change.h"
#include "server/service/call/service_private.h"
#include "server/service/cluster/last_backup.h"
#include "server/service/convert/check.h"
#include "server/service/convert/reply.h"

enum {
    ARCHIVE_SKEW_MS = 60 * 1000, /* another node may have dated the cut */
};

/* --- CutArchive ---------------------------------------------------------------------------- */

struct cut_call {
    struct edge edge;
    struct scatter scatter;
    struct cut_flow flow;
};

static void cut_refuse(struct cut_call *call)
{
    const unsigned long long shard_id = call->flow.failed_shard_id;
    const enum status failed = call->flow.failed;
    if (failed == STATUS_UNIMPLEMENTED || failed == STATUS_INVALID ||
        failed == STATUS_CHECKSUM) {
        EDGE_FAIL(&call->edge, STATUS_UPGRADE_PENDING, "",
                  "the leader of shard %llu runs a release without the archive; upgrade "
                  "every node first",
                  shard_id);
    } else {
        EDGE_FAIL(&call->edge, STATUS_SHARD_MOVING, "",
                  "shard %llu has no steady leader or is being split (%s); check souk "
                  "status and try again",
                  shard_id, status_name(failed));
    }
}

static void cut_end(struct cut_call *call)
{
    Souk__V1__CutArchiveResponse response = SOUK__V1__CUT_ARCHIVE_RESPONSE__INIT;
    const struct service *service = call->edge.service;
    struct archive_cut *cut = &call->flow.cut;
    struct buffer bytes = {0};
    cut->store = service_store_id(service);
    cut->timeline = service_timeline(service);
    cut->settings_digest = service->options.settings_digest;
    archive_cut_encode(cut, &bytes);
    archive_cut_close(cut);
    response.cut = mapping_bytes(arena_slice(call->scatter.arena, buffer_slice(&bytes)));
    response.pause_ms = (uint32_t)((call->flow.pause_us + 999) / 1000);
    buffer_close(&bytes);
    if (call->flow.failed != STATUS_OK) {
        cut_refuse(call);
    } else {
        edge_reply(&call->edge, NULL, &response.base);
    }
}

static void cut_round_ended(struct scatter *scatter);

static void cut_round(struct cut_call *call)
{
    const struct cut_flow *flow = &call->flow;
    scatter_reset(&call->scatter);
    for (size_t i = 0; i < flow->cut.shard_count; i++) {
        if (cut_flow_asks(flow, i)) {
            struct archive_shard *shard = &flow->cut.shards[i];
            struct shard_request *part =
                scatter_add(&call->scatter, to_shard(shard->at.shard_id));
            part->query = replica_cut_query(flow->step, flow->id, call->scatter.arena);
            part->user = shard;
            part->deadline_us = flow->deadline_us;
            part->delay_us = flow->delay_us;
        }
    }
    scatter_run(&call->scatter, cut_round_ended);
}

static void cut_round_ended(struct scatter *scatter)
{
    struct cut_call *call = CONTAINER_OF(scatter, struct cut_call, scatter);
    for (unsigned p = 0; p < scatter->part_count; p++) {
        const struct shard_request *part = scatter->parts[p];
        const struct archive_shard *shard = part->user;
        cut_flow_take(&call->flow, (size_t)(shard - call->flow.cut.shards), part->status,
                      part->answer.response);
    }
    if (cut_flow_advance(&call->flow, service_now())) {
        cut_round(call);
    } else {
        cut_end(call);
    }
}

/* The map lacks retired shards, and the directory has a layout only from the first split on. */
static void cut_directory_read(struct scatter *scatter)
{
    struct cut_call *call = CONTAINER_OF(scatter, struct cut_call, scatter);
    struct directory directory;
    const enum status status = shard_request_directory(scatter->parts[0], &directory);
    if (directory.layout.revision == 0) {
        layout_close(&directory.layout);
        directory.layout = (struct layout){0};
        shard_layout_of_map(call->edge.service->map, &directory.layout);
    }
    if (status == STATUS_OK) {
        cut_flow_begin(&call->flow, &directory.layout, service_nonce() | 1,
                       service_now());
    }
    directory_close(&directory);
    if (!edge_failed(&call->edge, status)) {
        cut_round(call);
    }
}

RPC_INTAKE(CutArchive, cut_call, call)
{
    scatter_init(&call->scatter, edge);
    scatter_add(&call->scatter, to_metadata())->query.kind = REPLICA_QUERY_DIRECTORY;
    scatter_run(&call->scatter, cut_directory_read);
    return STATUS_OK;
}

/* --- RecordArchive ------------------------------------------------------------------------- */

struct archive_update {
    struct edge edge;
    struct document_change change;
    const Souk__V1__RecordArchiveRequest *request;
    int64_t cut_ms; /* 0: the request has no cut */
    Souk__V1__VerifiedBackup *document;
    Souk__V1__ArchiveState next;
};

static bool archive_in_future(int64_t time_ms)
{
    return time_ms > service_now().wall_ms + ARCHIVE_SKEW_MS;
}

/* A cut from a clock that was ahead gives way, or it would hide all later ones. */
static bool archive_gives_way(const Souk__V1__ArchiveState *state, int64_t cut_ms)
{
    struct archive_cut recorded = {0};
    const bool gives_way =
        state == NULL ||
        archive_cut_decode(mapping_slice(state->cut), &recorded) != STATUS_OK ||
        recorded.time_ms <= cut_ms || archive_in_future(recorded.time_ms);
    archive_cut_close(&recorded);
    return gives_way;
}

static enum status archive_edit(struct document_change *change, struct slice spec,
                                const ProtobufCMessage **out_next)
{
    struct archive_update *update = CONTAINER_OF(change, struct archive_update, change);
    const Souk__V1__RecordArchiveRequest *request = update->request;
    Souk__V1__VerifiedBackup *document = update->document =
        last_backup_document(spec, update->edge.arena);
    TRY(document != NULL ? STATUS_OK : STATUS_TOO_LARGE);
    if (update->cut_ms != 0 && archive_gives_way(document->archive, update->cut_ms)) {
        souk__v1__archive_state__init(&update->next);
        update->next.cut = request->cut;
        /* The first cut has a time too, so that an archive that never gets a backup raises the alert. */
        update->next.ship_time =
            request->restorable || document->archive == NULL
                ? reply_time(&(struct reply){.arena = update->edge.arena}, update->cut_ms)
                : document->archive->ship_time;
        TRY(update->next.ship_time != NULL ? STATUS_OK : STATUS_TOO_LARGE);
        document->archive = &update->next;
        *out_next = &document->base;
    } else if (request->change_case == SOUK__V1__RECORD_ARCHIVE_REQUEST__CHANGE_FORGET &&
               request->forget && document->archive != NULL) {
        document->archive = NULL;
        *out_next = &document->base;
    }
    return STATUS_OK;
}

static void archive_recorded(struct document_change *change)
{
    struct archive_update *update = CONTAINER_OF(change, struct archive_update, change);
    Souk__V1__RecordArchiveResponse response = SOUK__V1__RECORD_ARCHIVE_RESPONSE__INIT;
    if (!edge_failed(&update->edge, change->status)) {
        response.archive = update->document->archive;
        edge_reply(&update->edge, NULL, &response.base);
    }
}

RPC_INTAKE(RecordArchive, archive_update, update)
{
    const bool has_cut =
        request->change_case == SOUK__V1__RECORD_ARCHIVE_REQUEST__CHANGE_CUT;
    REJECT_IF(request->restorable && !has_cut, "restorable", "needs a cut");
    if (has_cut) {
        struct archive_cut cut = {0};
        const bool own =
            archive_cut_decode(mapping_slice(request->cut), &cut) == STATUS_OK &&
            cut.store == service_store_id(service) &&
            cut.timeline == service_timeline(service);
        update->cut_ms = cut.time_ms;
        archive_cut_close(&cut);
        REJECT_IF(!own, "cut", "is not a cut of this cluster; get one from CutArchive");
        REJECT_IF(archive_in_future(update->cut_ms), "cut",
                  "is dated in the future; check the nodes' clocks");
    }
    update->request = request;
    update->change = (struct document_change){.edge = edge,
                                              .document = DOCUMENT_LAST_BACKUP,
                                              .edit = archive_edit,
                                              .done = archive_recorded};
    document_change_start(&update->change);
    return STATUS_OK;
}
