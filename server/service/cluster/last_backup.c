/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/cluster/last_backup.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "server/runtime/document_watch.h"
#include "server/service/call/confirm.h"
#include "server/service/call/document_change.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/reply.h"
#include "shard/base/memory.h"
#include "shard/base/metric.h"
#include "shard/query/message.h"

enum {
    RECORD_NAME_BYTES_MAX = 128,
    RECORD_SKEW_S = 60, /* another node may have dated the backup */
    NANOS_PER_MS = 1000 * 1000,
};

struct last_backup {
    struct document_watch watch;
    pthread_mutex_t lock;
    struct buffer packed; /* a VerifiedBackup */
    _Atomic(bool) awaits_replay;
    _Atomic(int64_t) archived_s;
};

Souk__V1__VerifiedBackup *last_backup_document(struct slice packed, struct arena *arena)
{
    ProtobufCMessage *message = NULL;
    return message_unpack(&souk__v1__verified_backup__descriptor, packed, arena,
                          &message) == STATUS_OK
               ? (void *)message
               : NULL;
}

/* NULL before the first backup. */
static Souk__V1__VerifiedBackup *last_backup_decode(struct slice packed,
                                                    struct arena *arena)
{
    Souk__V1__VerifiedBackup *backup = last_backup_document(packed, arena);
    return backup != NULL && backup->create_time != NULL ? backup : NULL;
}

bool service_awaits_replay(const struct service *service)
{
    return service->last_backup->awaits_replay;
}

int64_t last_backup_archived_s(const struct last_backup *last)
{
    return last->archived_s;
}

static int64_t last_backup_seconds(const Google__Protobuf__Timestamp *time)
{
    return time != NULL ? time->seconds : 0;
}

static void last_backup_publish(struct last_backup *last,
                                const Souk__V1__VerifiedBackup *document)
{
    const Souk__V1__JournalState *journal = document->journal;
    const int64_t journaled_s = last_backup_seconds(journal ? journal->ship_time : NULL),
                  archived_s = last_backup_seconds(
                      document->archive ? document->archive->ship_time : NULL);
    last->awaits_replay = journal != NULL && journal->replay_pending;
    last->archived_s = archived_s;
    metric_gauge_set(METRIC_BACKUP_VERIFIED, last_backup_seconds(document->create_time));
    /* Either one that falls behind raises the alert. */
    metric_gauge_set(METRIC_JOURNAL_SHIPPED,
                     archived_s != 0 && (journaled_s == 0 || archived_s < journaled_s)
                         ? archived_s
                         : journaled_s);
}

static void last_backup_changed(struct document_watch *watch,
                                const struct document_row *row)
{
    struct last_backup *last = CONTAINER_OF(watch, struct last_backup, watch);
    struct document_stored stored;
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    if (document_row_decode(buffer_slice(&row->bytes), &arena, &stored) == STATUS_OK) {
        const Souk__V1__VerifiedBackup *document =
            last_backup_document(stored.spec, &arena);
        pthread_mutex_lock(&last->lock);
        buffer_clear(&last->packed);
        buffer_append_slice(&last->packed, stored.spec);
        pthread_mutex_unlock(&last->lock);
        if (document != NULL) {
            last_backup_publish(last, document);
        }
    }
    arena_close(&arena);
}

struct last_backup *last_backup_start(struct runtime *runtime)
{
    struct last_backup *last = memory_zalloc(sizeof *last);
    pthread_mutex_init(&last->lock, NULL);
    last->watch.document = DOCUMENT_LAST_BACKUP;
    last->watch.changed = last_backup_changed;
    document_watch_start(&last->watch, runtime);
    return last;
}

void last_backup_stop(struct last_backup *last)
{
    document_watch_stop(&last->watch);
}

void last_backup_free(struct last_backup *last)
{
    pthread_mutex_destroy(&last->lock);
    buffer_close(&last->packed);
    free(last);
}

Souk__V1__VerifiedBackup *last_backup_get(struct last_backup *last, struct arena *arena)
{
    pthread_mutex_lock(&last->lock);
    struct slice packed = arena_slice(arena, buffer_slice(&last->packed));
    pthread_mutex_unlock(&last->lock);
    Souk__V1__VerifiedBackup *backup = last_backup_decode(packed, arena);
    if (backup != NULL && backup->archive != NULL) {
        backup->archive->cut = (ProtobufCBinaryData){0};
    }
    return backup;
}

/* --- RecordBackup ----------------------------------------------------------------------- */

struct record_call {
    struct edge edge;
    struct document_change change;
    struct confirm confirm;
    Souk__V1__VerifiedBackup given;
    Souk__V1__VerifiedBackup *newest;
};

static bool record_in_future(const Google__Protobuf__Timestamp *time)
{
    return time->seconds > service_now().wall_ms / 1000 + RECORD_SKEW_S;
}

static int64_t record_time_ms(const Google__Protobuf__Timestamp *time)
{
    return time->seconds * 1000 + time->nanos / NANOS_PER_MS;
}

/* A record from a clock that was ahead gives way, or it would hide all later backups. */
static enum status record_edit(struct document_change *change, struct slice spec,
                               const ProtobufCMessage **out_next)
{
    struct record_call *call = CONTAINER_OF(change, struct record_call, change);
    call->newest = last_backup_decode(spec, call->edge.arena);
    if (call->newest == NULL || record_in_future(call->newest->create_time) ||
        record_time_ms(call->newest->create_time) <
            record_time_ms(call->given.create_time)) {
        const Souk__V1__VerifiedBackup *before =
            last_backup_document(spec, call->edge.arena);
        TRY(before != NULL ? STATUS_OK : STATUS_TOO_LARGE);
        call->given.journal = before->journal;
        call->given.archive = before->archive;
        call->newest = &call->given;
        *out_next = &call->given.base;
    }
    return STATUS_OK;
}

static void record_confirmed(struct confirm *confirm)
{
    struct record_call *call = CONTAINER_OF(confirm, struct record_call, confirm);
    Souk__V1__RecordBackupResponse response = SOUK__V1__RECORD_BACKUP_RESPONSE__INIT;
    response.last_backup = call->newest;
    edge_reply(&call->edge, NULL, &response.base);
}

/* Responds once the nodes have the record, so that GetCluster shows it on any of them. */
static void record_changed(struct document_change *change)
{
    struct record_call *call = CONTAINER_OF(change, struct record_call, change);
    if (!edge_failed(&call->edge, change->status)) {
        confirm_metadata(&call->confirm, &call->edge, change->log_index,
                         record_confirmed);
    }
}

RPC_INTAKE(RecordBackup, record_call, call)
{
    const Google__Protobuf__Timestamp *time = request->create_time;
    bool printable = strlen(request->name) <= RECORD_NAME_BYTES_MAX;
    for (const char *c = request->name; printable && *c != '\0'; c++) {
        printable = *c >= ' ' && *c <= '~';
    }
    if (!printable) {
        return problem_set(problem, STATUS_INVALID, "name",
                           "name must be at most %d bytes of printable ASCII",
                           RECORD_NAME_BYTES_MAX);
    }
    if (time == NULL || time->seconds <= 0 || time->nanos < 0 ||
        time->nanos / NANOS_PER_MS >= 1000 || record_in_future(time)) {
        return problem_set(problem, STATUS_INVALID, "create_time",
                           "create_time is required and must not be in the future; souk "
                           "backup verify prints it");
    }
    souk__v1__verified_backup__init(&call->given);
    call->given.name = request->name;
    call->given.create_time = reply_time(&(struct reply){.arena = edge->arena},
                                         record_time_ms(request->create_time));
    TRY(edge_allocated(call->given.create_time, problem));
    call->change.edge = edge;
    call->change.document = DOCUMENT_LAST_BACKUP;
    call->change.edit = record_edit;
    call->change.done = record_changed;
    document_change_start(&call->change);
    return STATUS_OK;
}
