/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/replica/archive_log.h"

#include <stdlib.h>

#include "proto/souk/v1/backup.pb-c.h"
#include "shard/backup/archive_file.h"
#include "shard/base/memory.h"
#include "shard/base/wire.h"
#include "shard/query/message.h"
#include "shard/replica/document_row.h"
#include "shard/replica/entry.h"
#include "shard/replica/replica_private.h"

enum {
    CLOSED_LOG_VERSION = 1,
};

/* --- Closed logs: META_CLOSED_LOG of the node, followed by be64(replica id) ----------------- */

struct closed_logs {
    struct closed_log *items;
    size_t count;
    size_t capacity;
};

static void closed_log_prefix(struct buffer *key)
{
    key_append_meta(key, &(struct key_meta){.kind = META_CLOSED_LOG});
}

static void closed_log_wire(struct wire *wire, struct closed_log *closed)
{
    wire_nonzero_version(wire, CLOSED_LOG_VERSION, CLOSED_LOG_VERSION);
    wire_u64(wire, &closed->replica_id);
    wire_u64(wire, &closed->shard_id);
    wire_u64(wire, &closed->committed);
}

static void closed_log_stage(const struct closed_log *closed, bool exists,
                             struct store_batch *batch)
{
    struct buffer key = {0}, value = {0};
    closed_log_prefix(&key);
    encode_be64(&key, closed->replica_id);
    if (exists) {
        closed_log_wire(WIRE_WRITER(&value), WIRE_MUTABLE(closed));
        store_batch_put(batch, buffer_slice(&key), buffer_slice(&value));
    } else {
        store_batch_delete(batch, buffer_slice(&key));
    }
    buffer_close(&key);
    buffer_close(&value);
}

/* A row that cannot be read costs only a gap in the archive, so it is left out. Free the items. */
static enum status closed_logs_load(struct store *store, struct closed_logs *out)
{
    struct buffer prefix = {0}, start = {0}, end = {0};
    struct store_cursor *cursor = NULL;
    closed_log_prefix(&prefix);
    key_bounds_prefix(buffer_slice(&prefix), &start, &end);
    const struct store_scan scan = {.start = buffer_slice(&start),
                                    .end = buffer_slice(&end)};
    enum status status = store_cursor_open(store, &scan, &cursor);
    *out = (struct closed_logs){0};
    for (; status == STATUS_OK && cursor->valid; store_cursor_next(cursor)) {
        struct wire *wire = WIRE_READER(cursor->value, NULL);
        void *items = out->items;
        memory_reserve(&items, &out->capacity, out->count + 1, sizeof *out->items);
        out->items = items;
        closed_log_wire(wire, &out->items[out->count]);
        out->count += wire_finish(wire) == STATUS_OK;
    }
    status = status == STATUS_OK ? cursor->status : status;
    store_cursor_close(cursor);
    buffer_close(&prefix);
    buffer_close(&start);
    buffer_close(&end);
    return status;
}

bool archive_log_keep_closed(struct log_store *log, const struct closed_log *closed,
                             struct store_batch *batch)
{
    struct log_bounds bounds;
    struct log_usage usage;
    log_store_usage(log, &usage);
    const bool kept = usage.holds &&
                      log_store_bounds(log, closed->replica_id, &bounds) == STATUS_OK &&
                      !bounds.damaged;
    if (kept) {
        closed_log_stage(closed, true, batch);
    }
    return kept;
}

enum status archive_log_keep(struct store *store, struct log_store *log,
                             const uint64_t *replica_ids, size_t count)
{
    struct closed_logs closed;
    const enum status loaded = closed_logs_load(store, &closed);
    (void)loaded; /* the node starts without those that cannot be read */
    uint64_t *ids = memory_alloc((count + closed.count + 1) * sizeof *ids);
    for (size_t i = 0; i < count + closed.count; i++) {
        ids[i] = i < count ? replica_ids[i] : closed.items[i - count].replica_id;
    }
    const enum status status = log_store_keep(log, ids, count + closed.count);
    free(ids);
    free(closed.items);
    return status;
}

/* --- Holding ------------------------------------------------------------------------------- */

static enum status archive_log_recorded(struct store *store, struct archive_cut *out_cut)
{
    struct document_row row = {.document = DOCUMENT_LAST_BACKUP};
    struct document_stored stored;
    ProtobufCMessage *message = NULL;
    struct arena arena;
    *out_cut = (struct archive_cut){0};
    arena_init(&arena, NULL, 0, 0);
    enum status status = document_row_load(&row, store);
    if (status == STATUS_OK && row.version != 0) {
        status = document_row_decode(buffer_slice(&row.bytes), &arena, &stored);
        status = status == STATUS_OK
                     ? message_unpack(&souk__v1__verified_backup__descriptor, stored.spec,
                                      &arena, &message)
                     : status;
    }
    const Souk__V1__VerifiedBackup *document = (const void *)message;
    if (status == STATUS_OK && document != NULL && document->archive != NULL) {
        const ProtobufCBinaryData cut = document->archive->cut;
        status = archive_cut_decode(slice_of(cut.data, cut.len), out_cut);
    }
    arena_close(&arena);
    document_row_close(&row);
    return status;
}

/* The index up to which the archive has a shard's entries. */
static uint64_t archived_index(const struct archive_cut *cut, uint64_t shard_id)
{
    const struct archive_shard *shard = archive_cut_find(cut, shard_id);
    if (shard == NULL) {
        return cut->shard_count > 0 ? 0 : INT64_MAX;
    }
    return shard->retired_by != 0 ? INT64_MAX : shard->at.index;
}

/* Only the hold keeps a closed log's segments. False: it has nothing left for the archive. */
static bool closed_log_release(struct log_store *log, const struct archive_cut *cut,
                               const struct closed_log *closed)
{
    struct log_bounds bounds;
    if (log_store_bounds(log, closed->replica_id, &bounds) != STATUS_OK) {
        return false;
    }
    log_store_release(log, closed->replica_id, bounds.last_index);
    return bounds.first_index <= bounds.last_index &&
           archived_index(cut, closed->shard_id) < bounds.last_index;
}

/* A shard that is younger than the cut needs no position: the entry that made it has one, and the hold
 * covers all that follows. */
enum status archive_log_hold(struct store *store, struct log_store *log,
                             const struct archive_cut *cut, uint64_t max_bytes)
{
    struct closed_logs closed;
    struct store_batch passed;
    enum status status = closed_logs_load(store, &closed);
    struct log_position *positions =
        memory_alloc((cut->shard_count + closed.count + 1) * sizeof *positions);
    struct log_hold hold = {.positions = positions, .max_bytes = max_bytes};
    store_batch_init(&passed);
    for (size_t i = 0; i < cut->shard_count; i++) {
        const struct archive_shard *shard = &cut->shards[i];
        uint64_t replica_id = 0;
        if (shard->retired_by == 0 &&
            replica_stored_id(store, shard->at.shard_id, &replica_id) == STATUS_OK) {
            positions[hold.position_count++] =
                (struct log_position){replica_id, shard->at.index};
        }
    }
    for (size_t i = 0; i < closed.count; i++) {
        positions[hold.position_count++] = (struct log_position){
            closed.items[i].replica_id, archived_index(cut, closed.items[i].shard_id)};
    }
    log_store_hold(log, cut->shard_count > 0 ? &hold : NULL);
    for (size_t i = 0; i < closed.count; i++) {
        if (!closed_log_release(log, cut, &closed.items[i])) {
            closed_log_stage(&closed.items[i], false, &passed);
        }
    }
    if (status == STATUS_OK && passed.change_count > 0) {
        status = store_write(store, &passed);
    }
    store_batch_close(&passed);
    free(positions);
    free(closed.items);
    return status;
}

void archive_log_follow(struct store *store, struct log_store *log, uint64_t max_bytes)
{
    struct archive_cut cut;
    if (archive_log_recorded(store, &cut) == STATUS_OK) {
        const enum status status = archive_log_hold(store, log, &cut, max_bytes);
        (void)status; /* the next call repeats it */
    }
    archive_cut_close(&cut);
}

/* --- Reading ------------------------------------------------------------------------------- */

struct span_reader {
    const struct archive_span *span;
    struct archive_page *page;
    struct buffer contents;
};

static bool span_visit(void *context, const struct log_entry *entry)
{
    struct span_reader *reader = context;
    const struct archive_span *span = reader->span;
    uint64_t operation = 0;
    bool frozen = false;
    archive_page_add(&reader->contents,
                     &(struct archive_entry){entry->index, entry->term, entry->payload});
    reader->page->last_index = entry->index;
    reader->page->complete =
        span->retired_by == 0
            ? entry->index == span->last_index
            : entry_is_freeze(entry->payload) &&
                  entry_read_freeze(entry->payload, &operation, &frozen) == STATUS_OK &&
                  frozen && operation == span->retired_by;
    return !reader->page->complete;
}

/* The last index of the span that this log is known to have right. */
static uint64_t span_known_through(struct log_store *log, const struct closed_log *source,
                                   const struct archive_span *span)
{
    struct log_bounds bounds;
    uint64_t term;
    if (log_store_bounds(log, source->replica_id, &bounds) != STATUS_OK ||
        bounds.damaged) {
        return 0;
    }
    /* Raft's log matching: a log with the cut's entry has the same ones before it. */
    if (span->retired_by == 0 &&
        log_store_term(log, source->replica_id, span->last_index, &term) == STATUS_OK &&
        term == span->last_term) {
        return span->last_index;
    }
    const uint64_t committed =
        source->committed > bounds.commit ? source->committed : bounds.commit;
    return span->retired_by == 0 && committed > span->last_index ? span->last_index
                                                                 : committed;
}

static bool span_read_from(struct log_store *log, const struct closed_log *source,
                           const struct archive_span *span, struct archive_page *out_page)
{
    struct span_reader reader = {.span = span, .page = out_page};
    const struct log_read read = {.replica_id = source->replica_id,
                                  .from_index = span->first_index,
                                  .through_index = span_known_through(log, source, span),
                                  .max_bytes = BACKUP_PAGE_BYTES};
    const bool found = source->shard_id == span->shard_id &&
                       read.through_index >= read.from_index &&
                       log_store_read(log, &read, span_visit, &reader) == STATUS_OK &&
                       reader.contents.size > 0;
    if (found) {
        backup_page_encode(span->shard_id, buffer_slice(&reader.contents),
                           &out_page->payload);
    }
    buffer_close(&reader.contents);
    return found;
}

enum status archive_log_read(struct store *store, struct log_store *log,
                             const struct archive_span *span,
                             struct archive_page *out_page)
{
    struct closed_log running = {.shard_id = span->shard_id};
    struct closed_logs closed;
    uint64_t same_id = 0;
    *out_page = (struct archive_page){0};
    /* The id is read twice, because the index may be that of a replica that has taken its place. */
    if (replica_stored_id(store, span->shard_id, &running.replica_id) == STATUS_OK &&
        replica_stored_index(store, span->shard_id, &running.committed) == STATUS_OK &&
        replica_stored_id(store, span->shard_id, &same_id) == STATUS_OK &&
        same_id == running.replica_id && span_read_from(log, &running, span, out_page)) {
        return STATUS_OK;
    }
    bool found = false;
    const enum status status = closed_logs_load(store, &closed);
    for (size_t i = 0; !found && i < closed.count; i++) {
        found = span_read_from(log, &closed.items[i], span, out_page);
    }
    free(closed.items);
    return found                 ? STATUS_OK
           : status != STATUS_OK ? status
                                 : STATUS_RESUME_POINT_COMPACTED;
}
