/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/backup/archive_file.h"

#include "shard/base/wire.h"

#define ARCHIVE_MAGIC "SOUKARC"

enum {
    ARCHIVE_VERSION = 1,
};

/* Only the first entry of a page has its index. */
static void archive_entry_wire(struct wire *wire, struct archive_entry *entry, bool first)
{
    if (first) {
        wire_u64(wire, &entry->index);
    } else {
        WIRE_SET(wire, entry->index, entry->index + 1);
    }
    wire_u64(wire, &entry->term);
    wire_slice(wire, &entry->payload);
}

void archive_page_add(struct buffer *contents, const struct archive_entry *entry)
{
    archive_entry_wire(WIRE_WRITER(contents), WIRE_MUTABLE(entry), contents->size == 0);
}

enum status archive_write_header(struct backup_writer *writer,
                                 const struct archive_cut *previous,
                                 const struct archive_cut *cut)
{
    const struct archive_cut *const cuts[] = {previous, cut};
    struct buffer header = {0}, one = {0};
    TRY(frames_write_start(writer, ARCHIVE_MAGIC, ARCHIVE_VERSION));
    for (size_t i = 0; i < 2; i++) {
        buffer_clear(&one);
        archive_cut_encode(cuts[i], &one);
        wire_bytes(WIRE_WRITER(&header), buffer_slice(&one));
    }
    const enum status status = frames_write(writer, FRAME_HEADER, buffer_slice(&header));
    buffer_close(&header);
    buffer_close(&one);
    return status;
}

/* --- Reading --------------------------------------------------------------------------- */

struct archive_reader {
    struct frame_reader frames;
    const struct archive_visitor *visitor;
    struct archive_walk walk;
    uint64_t shard_id; /* of the last page */
    struct buffer contents;
};

static enum status archive_read_header(struct frame_reader *frames,
                                       struct archive_summary *summary)
{
    struct reader header = {0};
    struct wire *wire = WIRE_RESUME(&header, NULL);
    uint8_t version;
    bool matches;
    TRY(frames_read_start(frames, ARCHIVE_MAGIC, &matches, &version));
    if (!matches) {
        return frames_damaged(frames);
    }
    enum status status = STATUS_VERSION;
    if (version == ARCHIVE_VERSION) {
        TRY(frames_read(frames));
        reader_init(&header, buffer_slice(&frames->payload));
        status =
            archive_cut_decode(wire_bytes(wire, (struct slice){0}), &summary->previous);
    }
    if (status == STATUS_OK) {
        status = archive_cut_decode(wire_bytes(wire, (struct slice){0}), &summary->cut);
    }
    if (status == STATUS_VERSION) {
        return problem_set(frames->problem, status, "",
                           "%.200s is of a later release; use the release that wrote it",
                           frames->stream.name);
    }
    return status == STATUS_OK && frames->kind == FRAME_HEADER &&
                   reader_finish(&header) == STATUS_OK &&
                   archive_cut_follows(&summary->cut, &summary->previous)
               ? STATUS_OK
               : frames_damaged(frames);
}

/* Where a retired shard's entries end shows only when those of another shard begin. */
static bool archive_next_span(struct archive_reader *reader, uint64_t shard_id,
                              struct archive_span *out_span)
{
    bool more = archive_walk_peek(&reader->walk, out_span);
    if (more && out_span->retired_by != 0 && out_span->shard_id == reader->shard_id &&
        shard_id != reader->shard_id) {
        archive_walk_pass(&reader->walk, out_span->first_index - 1, true);
        more = archive_walk_peek(&reader->walk, out_span);
    }
    reader->shard_id = shard_id;
    return more;
}

static bool archive_page_fits(struct archive_reader *reader, uint64_t shard_id,
                              uint64_t first_index, const struct archive_entry *last)
{
    struct archive_span span;
    if (!archive_next_span(reader, shard_id, &span) || span.shard_id != shard_id ||
        span.first_index != first_index) {
        return false;
    }
    archive_walk_pass(&reader->walk, last->index, false);
    return span.retired_by != 0 || last->index < span.last_index ||
           (last->index == span.last_index && last->term == span.last_term);
}

static enum status archive_read_page(struct archive_reader *reader)
{
    const struct archive_visitor *visitor = reader->visitor;
    const struct slice page = buffer_slice(&reader->frames.payload);
    const uint64_t shard_id = backup_page_shard(page);
    const bool wanted = visitor->entry != NULL && shard_id == visitor->shard_id;
    if (!wanted && !visitor->verifies) {
        return STATUS_OK;
    }
    if (!backup_page_decode(page, &reader->contents)) {
        return frames_damaged(&reader->frames);
    }
    struct wire *entries = WIRE_READER(buffer_slice(&reader->contents), NULL);
    struct archive_entry entry = {0};
    uint64_t count = 0;
    do {
        archive_entry_wire(entries, &entry, count++ == 0);
        if (!wire_ok(entries)) {
            return frames_damaged(&reader->frames);
        }
        TRY(wanted ? visitor->entry(visitor->context, &entry) : STATUS_OK);
    } while (wire_unread(entries).size > 0);
    return !visitor->verifies ||
                   archive_page_fits(reader, shard_id, entry.index + 1 - count, &entry)
               ? STATUS_OK
               : frames_damaged(&reader->frames);
}

static enum status archive_read_body(struct archive_reader *reader)
{
    const struct archive_visitor *visitor = reader->visitor;
    struct frame_reader *frames = &reader->frames;
    struct archive_span lacking;
    for (;;) {
        TRY(frames_read(frames));
        if (frames->kind == FRAME_PAGE) {
            TRY(archive_read_page(reader));
            continue;
        }
        if (frames->kind != FRAME_PRIVACY && frames->kind != FRAME_REVOKED) {
            break;
        }
        enum status (*visit)(void *, struct slice) =
            frames->kind == FRAME_PRIVACY ? visitor->privacy : visitor->revoked;
        TRY(visit != NULL ? visit(visitor->context, buffer_slice(&frames->payload))
                          : STATUS_OK);
    }
    return frames->kind != FRAME_END ||
                   (visitor->verifies && archive_next_span(reader, 0, &lacking))
               ? frames_damaged(frames)
               : STATUS_OK;
}

enum status archive_read(const struct backup_stream *stream,
                         const struct archive_visitor *visitor,
                         struct archive_summary *summary, struct problem *problem)
{
    struct archive_reader reader = {
        .frames = {.stream = *stream,
                   .remedy = "use another copy, or an --until before it",
                   .problem = problem},
        .visitor = visitor,
        .walk = {.previous = &summary->previous, .cut = &summary->cut}};
    enum status status = archive_read_header(&reader.frames, summary);
    if (status == STATUS_OK && !visitor->header_only) {
        status = archive_read_body(&reader);
    }
    summary->bytes = reader.frames.bytes;
    summary->checksum = reader.frames.checksum;
    archive_walk_close(&reader.walk);
    buffer_close(&reader.frames.payload);
    buffer_close(&reader.contents);
    return status;
}

void archive_summary_close(struct archive_summary *summary)
{
    archive_cut_close(&summary->previous);
    archive_cut_close(&summary->cut);
}
