/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/replica/replica_backup.h"

#include "proto/souk/internal/v1/backup.pb-c.h"
#include "shard/backup/backup_format.h"
#include "shard/query/message.h"
#include "shard/replica/replica_private.h"

#define STEP(name) SOUK__INTERNAL__V1__SHARD_BACKUP_REQUEST__STEP__STEP_##name

/* A snapshot that the writer is still taking is closed when its batch is back. */
static void backup_drop(struct replica_backup *backup)
{
    backup->id = 0;
    backup->paused_until_us = 0;
    if (!backup->taking) {
        store_snapshot_close(backup->snapshot);
        *backup = (struct replica_backup){0};
    }
}

static bool backup_still_leads(const struct replica *replica)
{
    return replica->role == RAFT_LEADER && replica->term == replica->backup.term;
}

void replica_backup_tick(struct replica *replica, struct moment now)
{
    struct replica_backup *backup = &replica->backup;
    bool paused = backup->paused_until_us != 0;
    if (backup->id != 0 && (paused ? now.monotonic_us >= backup->paused_until_us ||
                                         !backup_still_leads(replica)
                                   : now.monotonic_us >= backup->expires_us)) {
        backup_drop(backup);
    }
}

bool replica_backup_wants_state(const struct replica *replica)
{
    return replica->backup.id != 0 && !replica->backup.cut && replica->entry_count == 0 &&
           backup_still_leads(replica);
}

void replica_backup_collect_state(struct replica *replica, struct store_batch *batch)
{
    struct replica_backup *backup = &replica->backup;
    if (!replica_backup_wants_state(replica) || batch->snapshot != NULL) {
        return;
    }
    batch->snapshot = &backup->snapshot;
    backup->cut = backup->taking = true;
    backup->index = replica->applied_index;
    backup->index_term = replica->applied_term;
    backup->log_time_ms = replica->applied_log_ms;
    if (backup->confirmed) {
        backup->paused_until_us = 0;
    }
}

void replica_backup_state_written(struct replica *replica)
{
    replica->backup.taking = false;
    if (replica->backup.id == 0) {
        backup_drop(&replica->backup);
    }
}

static enum status backup_pause(struct replica *replica, struct moment now, uint64_t id)
{
    struct replica_backup *backup = &replica->backup;
    if (backup->id == id) {
        return STATUS_OK;
    }
    if (backup->taking || (backup->id != 0 && now.monotonic_us < backup->busy_until_us)) {
        return STATUS_ALREADY_EXISTS;
    }
    backup_drop(backup);
    *backup =
        (struct replica_backup){.id = id,
                                .term = replica->term,
                                .paused_until_us = now.monotonic_us + BACKUP_PAUSE_MAX_US,
                                .expires_us = now.monotonic_us + BACKUP_IDLE_US,
                                .busy_until_us = now.monotonic_us + BACKUP_PAUSE_MAX_US};
    return STATUS_OK;
}

/* Adds the rows of [start, end) from `from` on, until the page is full; then `next` is set. */
static enum status backup_scan(const struct replica *replica,
                               const struct buffer bounds[2], struct slice from,
                               struct buffer *rows, struct buffer *next)
{
    struct store_scan scan = {.start = buffer_slice(&bounds[0]),
                              .end = buffer_slice(&bounds[1]),
                              .uncached = true,
                              .snapshot = replica->backup.snapshot};
    struct store_cursor *cursor;
    if (next->size > 0 || slice_compare(from, scan.end) >= 0) {
        return STATUS_OK;
    }
    scan.start = slice_compare(from, scan.start) > 0 ? from : scan.start;
    TRY(store_cursor_open(replica->options.store, &scan, &cursor));
    for (; cursor->valid && rows->size < BACKUP_PAGE_BYTES; store_cursor_next(cursor)) {
        store_rows_add(rows, cursor->key, cursor->value);
    }
    if (cursor->valid) {
        buffer_append_slice(next, cursor->key);
    }
    enum status status = cursor->status;
    store_cursor_close(cursor);
    return status;
}

static enum status backup_read_page(struct replica *replica, struct slice from,
                                    struct buffer *page, struct buffer *next)
{
    struct replica_row_ranges ranges;
    struct buffer rows = {0};
    enum status status =
        replica_row_ranges(&replica->options, replica->backup.snapshot, &ranges);
    for (size_t i = 0; status == STATUS_OK && i < ranges.count; i++) {
        status = backup_scan(replica, ranges.bounds[i], from, &rows, next);
    }
    replica_row_ranges_close(&ranges);
    backup_page_encode(replica->options.shard_id, buffer_slice(&rows), page);
    buffer_close(&rows);
    return status;
}

/* SHARD_MOVING: this replica has no such backup, or not any more. */
static enum status backup_step(struct replica *replica, struct moment now,
                               const Souk__Internal__V1__ShardBackupRequest *request,
                               struct buffer *page, struct buffer *next)
{
    struct replica_backup *backup = &replica->backup;
    if (request->step == STEP(PAUSE)) {
        return backup_pause(replica, now, request->backup_id);
    }
    if (backup->id != request->backup_id) {
        return STATUS_SHARD_MOVING;
    }
    if (request->step == STEP(ABORT)) {
        backup_drop(backup);
        return STATUS_OK;
    }
    if (request->step == STEP(RESUME)) {
        backup->confirmed = true;
        backup->paused_until_us = backup->cut ? 0 : backup->paused_until_us;
        return STATUS_OK;
    }
    if (request->step != STEP(READ) || !backup->confirmed || !backup->cut ||
        backup->taking) {
        return STATUS_INVALID;
    }
    TRY(backup_read_page(replica, slice_of(request->from_key.data, request->from_key.len),
                         page, next));
    /* The last page may be asked for again if its response was lost. */
    backup->expires_us =
        now.monotonic_us + (next->size > 0 ? BACKUP_IDLE_US : BACKUP_BUSY_US);
    backup->busy_until_us = next->size > 0 ? now.monotonic_us + BACKUP_BUSY_US : 0;
    return STATUS_OK;
}

enum status replica_backup_serve(struct replica *replica, struct moment now,
                                 const struct replica_read *read)
{
    Souk__Internal__V1__ShardBackupResponse response =
        SOUK__INTERNAL__V1__SHARD_BACKUP_RESPONSE__INIT;
    const struct replica_backup *backup = &replica->backup;
    struct buffer page = {0}, next = {0};
    ProtobufCMessage *request;
    if (message_unpack(&souk__internal__v1__shard_backup_request__descriptor,
                       read->query->message.request, read->arena,
                       &request) != STATUS_OK) {
        return STATUS_INVALID;
    }
    replica_backup_tick(replica, now);
    enum status status = backup_step(replica, now, (const void *)request, &page, &next);
    if (status == STATUS_OK) {
        response.node_id = replica->options.node_id;
        response.pinned = backup->cut && !backup->taking;
        response.index = backup->index;
        response.term = backup->index_term;
        response.log_time_ms = backup->log_time_ms;
        response.page = (ProtobufCBinaryData){page.size, page.data};
        response.next_key = (ProtobufCBinaryData){next.size, next.data};
        status = message_pack(&response.base, read->arena, &read->answer->response);
    }
    buffer_close(&page);
    buffer_close(&next);
    return status;
}
