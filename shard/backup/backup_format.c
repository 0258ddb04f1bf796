/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/backup/backup_format.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "shard/base/feature_level.h"
#include "shard/base/hash.h"
#include "shard/base/memory.h"
#include "shard/base/wire.h"

#define BACKUP_MAGIC "SOUKBAK"

void backup_shard_wire(struct wire *wire, struct backup_shard *shard)
{
    wire_u64(wire, &shard->shard_id);
    WIRE_BYTE(wire, shard->table);
    wire_fixed(wire, &shard->range_start);
    wire_fixed(wire, &shard->range_end);
    wire_u64(wire, &shard->index);
    wire_u64(wire, &shard->term);
    wire_i64(wire, &shard->log_time_ms);
}

WIRE_INLINE void header_wire(struct wire *wire, struct backup_header *header)
{
    WIRE_EACH(wire, header->pseudonym_id, BACKUP_ID_BYTES, wire_u8);
    wire_fixed(wire, &header->hash_seed);
    wire_i64(wire, &header->created_ms);
    WIRE_BOUNDED(wire, header->shard_count, BACKUP_SHARDS_MAX);
    wire_require(wire, header->shard_count > 0);
    if (!wire_ok(wire)) {
        return;
    }
    WIRE_SET(wire, header->shards,
             memory_zalloc(header->shard_count * sizeof *header->shards));
    for (size_t i = 0; i < header->shard_count; i++) {
        backup_shard_wire(wire, &header->shards[i]);
    }
    if (wire_has_tail(wire, header->feature_level >= FEATURE_LEVEL_3)) {
        uint64_t level = wire_varint(wire, header->feature_level);
        wire_require_known(wire, level <= FEATURE_LEVEL_NEWEST);
        WIRE_SET(wire, header->feature_level, level);
        WIRE_EACH(wire, header->pseudonym_secret.bytes, SECRET_BYTES, wire_u8);
    }
    if (header->feature_level >= FEATURE_LEVEL_4 &&
        wire_has_tail(wire, header->splits_by_default)) {
        WIRE_BOUNDED(wire, header->splits_by_default, 1);
    }
}

void backup_header_encode(const struct backup_header *header, struct buffer *out)
{
    header_wire(WIRE_WRITER(out), WIRE_MUTABLE(header));
}

enum status backup_header_decode(struct slice bytes, struct backup_header *header)
{
    struct wire *wire = WIRE_READER(bytes, NULL);
    header_wire(wire, header);
    return wire_finish(wire);
}

uint32_t backup_header_store(const struct backup_header *header)
{
    return (uint32_t)hash64(slice_of(header->pseudonym_id, BACKUP_ID_BYTES), 1);
}

uint64_t backup_timeline(const char *cluster_id)
{
    return hash64(slice_from_string(cluster_id), 0);
}

void backup_header_close(struct backup_header *header)
{
    free(header->shards);
    *header = (struct backup_header){0};
}

enum status backup_write_header(struct backup_writer *writer, struct slice payload)
{
    struct backup_header header = {0};
    bool first =
        backup_header_decode(payload, &header) == STATUS_OK && header.feature_level == 0;
    const uint8_t version = first ? 1 : BACKUP_VERSION;
    backup_header_close(&header);
    TRY(frames_write_start(writer, BACKUP_MAGIC, version));
    return frames_write(writer, FRAME_HEADER, payload);
}

/* NULL: the header has no such shard. */
static const struct backup_shard *backup_find_shard(const struct backup_header *header,
                                                    uint64_t shard_id)
{
    for (size_t i = 0; i < header->shard_count; i++) {
        if (header->shards[i].shard_id == shard_id) {
            return &header->shards[i];
        }
    }
    return NULL;
}

static enum status backup_read_header(struct frame_reader *reader,
                                      struct backup_header *out_header)
{
    const char *name = reader->stream.name;
    uint8_t version;
    bool matches;
    TRY(frames_read_start(reader, BACKUP_MAGIC, &matches, &version));
    if (!matches) {
        return problem_set(reader->problem, STATUS_CHECKSUM, "",
                           "%.200s is not a Souk backup; souk backup create writes one",
                           name);
    }
    if (version == 0 || version > BACKUP_VERSION) {
        return problem_set(reader->problem, STATUS_VERSION, "",
                           "%.200s has backup format %u; use the release that wrote it",
                           name, version);
    }
    TRY(frames_read(reader));
    /* The souk of release 0.2 writes version 1 before any header, so the header decides. */
    enum status status =
        reader->kind == FRAME_HEADER
            ? backup_header_decode(buffer_slice(&reader->payload), out_header)
            : STATUS_CHECKSUM;
    if (status == STATUS_VERSION) {
        return problem_set(reader->problem, status, "",
                           "%.200s is of a later feature level; use the release that "
                           "wrote it",
                           name);
    }
    return status == STATUS_OK ? STATUS_OK : frames_damaged(reader);
}

static enum status backup_read_pages(struct frame_reader *reader, struct buffer *rows,
                                     backup_page_visitor *visit, void *context,
                                     struct backup_summary *summary)
{
    TRY(backup_read_header(reader, &summary->header));
    for (;;) {
        TRY(frames_read(reader));
        summary->bytes = reader->bytes;
        if (reader->kind == FRAME_END) {
            return STATUS_OK;
        }
        const struct slice page = buffer_slice(&reader->payload);
        const struct backup_shard *shard =
            backup_find_shard(&summary->header, backup_page_shard(page));
        if (reader->kind != FRAME_PAGE || shard == NULL ||
            !backup_page_decode(page, rows)) {
            return frames_damaged(reader);
        }
        summary->row_bytes += rows->size;
        TRY(visit(context, summary, shard, buffer_slice(rows)));
    }
}

enum status backup_read_stream(const struct backup_stream *stream,
                               backup_page_visitor *visit, void *context,
                               struct backup_summary *out_summary,
                               struct problem *problem)
{
    struct frame_reader reader = {.stream = *stream,
                                  .remedy = "use another copy or an earlier backup",
                                  .problem = problem};
    struct buffer rows = {0};
    *out_summary = (struct backup_summary){0};
    enum status status = backup_read_pages(&reader, &rows, visit, context, out_summary);
    buffer_close(&reader.payload);
    buffer_close(&rows);
    return status;
}

enum status backup_read(const char *path, backup_page_visitor *visit, void *context,
                        struct backup_summary *out_summary, struct problem *problem)
{
    char inside[PATH_MAX];
    struct stat found;
    bool piped = strcmp(path, "-") == 0;
    *out_summary = (struct backup_summary){0};
    if (!piped && stat(path, &found) == 0 && S_ISDIR(found.st_mode)) {
        snprintf(inside, sizeof inside, "%s/" BACKUP_FILE_NAME, path);
        path = inside;
    }
    const struct backup_stream stream = {.file = piped ? stdin : fopen(path, "rbe"),
                                         .name = piped ? "standard input" : path};
    if (stream.file == NULL) {
        return problem_set(problem, errno == ENOENT ? STATUS_NOT_FOUND : STATUS_IO, "",
                           "%.200s cannot be opened: %s", path, strerror(errno));
    }
    enum status status =
        backup_read_stream(&stream, visit, context, out_summary, problem);
    if (!piped) {
        (void)fclose(stream.file);
    }
    return status;
}
