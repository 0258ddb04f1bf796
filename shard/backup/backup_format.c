/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/backup/backup_format.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <zstd.h>

#include "shard/base/assert.h"
#include "shard/base/feature_level.h"
#include "shard/base/hash.h"
#include "shard/base/memory.h"
#include "shard/base/wire.h"

enum frame_kind {
    FRAME_HEADER = 1,
    FRAME_PAGE = 2,
    FRAME_END = 3
};

enum {
    FRAME_HEAD_BYTES = 5,
    FRAME_CHECKSUM_BYTES = 8,
    COMPRESSION_LEVEL = 1, /* pages are packed on a shard's loop */
};

static const uint8_t backup_magic[7] = {'S', 'O', 'U', 'K', 'B', 'A', 'K'};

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
        struct backup_shard *shard = &header->shards[i];
        wire_u64(wire, &shard->shard_id);
        WIRE_BYTE(wire, shard->table);
        wire_fixed(wire, &shard->range_start);
        wire_fixed(wire, &shard->range_end);
        wire_u64(wire, &shard->index);
        wire_u64(wire, &shard->term);
        wire_i64(wire, &shard->log_time_ms);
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

void backup_header_close(struct backup_header *header)
{
    free(header->shards);
    *header = (struct backup_header){0};
}

void backup_page_encode(uint64_t shard_id, struct slice rows, struct buffer *out)
{
    size_t bound = ZSTD_compressBound(rows.size);
    encode_varint(out, shard_id);
    size_t size = ZSTD_compress(buffer_extend(out, bound), bound, rows.data, rows.size,
                                COMPRESSION_LEVEL);
    ASSERT(!ZSTD_isError(size));
    out->size -= bound - size;
}

static uint64_t frame_checksum(uint64_t previous, uint8_t kind, struct slice payload)
{
    return hash64(payload, previous + kind);
}

static enum status backup_put(struct backup_writer *writer, const void *data, size_t size)
{
    writer->bytes += size;
    return size == 0 || fwrite(data, size, 1, writer->file) == 1 ? STATUS_OK : STATUS_IO;
}

static enum status backup_write(struct backup_writer *writer, uint8_t kind,
                                struct slice payload)
{
    uint8_t head[FRAME_HEAD_BYTES] = {kind};
    uint8_t checksum[FRAME_CHECKSUM_BYTES];
    store_le32(head + 1, (uint32_t)payload.size);
    writer->checksum = frame_checksum(writer->checksum, kind, payload);
    store_le64(checksum, writer->checksum);
    TRY(backup_put(writer, head, sizeof head));
    TRY(backup_put(writer, payload.data, payload.size));
    return backup_put(writer, checksum, sizeof checksum);
}

enum status backup_write_header(struct backup_writer *writer, struct slice payload)
{
    struct backup_header header = {0};
    bool first =
        backup_header_decode(payload, &header) == STATUS_OK && header.feature_level == 0;
    const uint8_t version = first ? 1 : BACKUP_VERSION;
    backup_header_close(&header);
    TRY(backup_put(writer, backup_magic, sizeof backup_magic));
    TRY(backup_put(writer, &version, 1));
    return backup_write(writer, FRAME_HEADER, payload);
}

enum status backup_write_page(struct backup_writer *writer, struct slice payload)
{
    return backup_write(writer, FRAME_PAGE, payload);
}

enum status backup_write_end(struct backup_writer *writer)
{
    TRY(backup_write(writer, FRAME_END, slice_from_string("")));
    return fflush(writer->file) == 0 ? STATUS_OK : STATUS_IO;
}

struct backup_reader {
    FILE *file;
    FILE *copy;
    const char *path;
    struct problem *problem;
    struct backup_summary *summary;
    uint64_t checksum;
    uint64_t frame_at; /* offset of the frame being read */
    struct buffer frame;
    struct buffer rows;
};

static enum status backup_damaged(const struct backup_reader *reader, const char *how)
{
    return problem_set(reader->problem, STATUS_CHECKSUM, "",
                       "%.200s is %s at byte %llu; use another copy or an earlier backup",
                       reader->path, how, (unsigned long long)reader->frame_at);
}

static enum status backup_get(struct backup_reader *reader, void *data, size_t size)
{
    if (fread(data, size, 1, reader->file) == 1) {
        reader->summary->bytes += size;
        if (reader->copy != NULL) {
            (void)fwrite(data, size, 1, reader->copy);
        }
        return STATUS_OK;
    }
    return ferror(reader->file)
               ? problem_set(reader->problem, STATUS_IO, "", "%.200s cannot be read: %s",
                             reader->path, strerror(errno))
               : backup_damaged(reader, "truncated");
}

static enum status backup_read_frame(struct backup_reader *reader, uint8_t *out_kind)
{
    uint8_t head[FRAME_HEAD_BYTES];
    reader->frame_at = reader->summary->bytes;
    TRY(backup_get(reader, head, sizeof head));
    size_t size = load_le32(head + 1);
    if (size > BACKUP_FRAME_BYTES_MAX) {
        return backup_damaged(reader, "damaged");
    }
    buffer_clear(&reader->frame);
    uint8_t *bytes = buffer_extend(&reader->frame, size + FRAME_CHECKSUM_BYTES);
    TRY(backup_get(reader, bytes, size + FRAME_CHECKSUM_BYTES));
    reader->frame.size = size;
    reader->checksum = frame_checksum(reader->checksum, head[0], slice_of(bytes, size));
    *out_kind = head[0];
    return reader->checksum == load_le64(bytes + size)
               ? STATUS_OK
               : backup_damaged(reader, "damaged");
}

/* Into reader->rows. NULL: the page is malformed. */
static const struct backup_shard *backup_unpack_page(struct backup_reader *reader)
{
    const struct backup_header *header = &reader->summary->header;
    struct reader page;
    reader_init(&page, buffer_slice(&reader->frame));
    uint64_t shard_id = read_varint(&page);
    unsigned long long size = ZSTD_getFrameContentSize(page.next, reader_left(&page));
    buffer_clear(&reader->rows);
    if (page.failed || size > BACKUP_FRAME_BYTES_MAX ||
        ZSTD_decompress(buffer_extend(&reader->rows, size), size, page.next,
                        reader_left(&page)) != size) {
        return NULL;
    }
    for (size_t i = 0; i < header->shard_count; i++) {
        if (header->shards[i].shard_id == shard_id) {
            return &header->shards[i];
        }
    }
    return NULL;
}

static enum status backup_read_header(struct backup_reader *reader)
{
    uint8_t magic[sizeof backup_magic + 1];
    uint8_t kind = 0;
    TRY(backup_get(reader, magic, sizeof magic));
    if (memcmp(magic, backup_magic, sizeof backup_magic) != 0) {
        return problem_set(reader->problem, STATUS_CHECKSUM, "",
                           "%.200s is not a Souk backup; souk backup create writes one",
                           reader->path);
    }
    uint8_t version = magic[sizeof backup_magic];
    if (version == 0 || version > BACKUP_VERSION) {
        return problem_set(reader->problem, STATUS_VERSION, "",
                           "%.200s has backup format %u; use the release that wrote it",
                           reader->path, version);
    }
    TRY(backup_read_frame(reader, &kind));
    /* The souk of release 0.2 writes version 1 before any header, so the header decides. */
    enum status status =
        kind == FRAME_HEADER
            ? backup_header_decode(buffer_slice(&reader->frame), &reader->summary->header)
            : STATUS_CHECKSUM;
    if (status == STATUS_VERSION) {
        return problem_set(reader->problem, status, "",
                           "%.200s is of a later feature level; use the release that "
                           "wrote it",
                           reader->path);
    }
    return status == STATUS_OK ? STATUS_OK : backup_damaged(reader, "damaged");
}

static enum status backup_read_frames(struct backup_reader *reader,
                                      backup_page_visitor *visit, void *context)
{
    uint8_t kind = 0;
    TRY(backup_read_header(reader));
    for (;;) {
        TRY(backup_read_frame(reader, &kind));
        if (kind == FRAME_END) {
            reader->frame_at = reader->summary->bytes;
            return fgetc(reader->file) == EOF
                       ? STATUS_OK
                       : backup_damaged(reader, "followed by other data");
        }
        const struct backup_shard *shard =
            kind == FRAME_PAGE ? backup_unpack_page(reader) : NULL;
        if (shard == NULL) {
            return backup_damaged(reader, "damaged");
        }
        reader->summary->row_bytes += reader->rows.size;
        TRY(visit(context, reader->summary, shard, buffer_slice(&reader->rows)));
    }
}

enum status backup_read_stream(const struct backup_stream *stream,
                               backup_page_visitor *visit, void *context,
                               struct backup_summary *out_summary,
                               struct problem *problem)
{
    struct backup_reader reader = {.file = stream->file,
                                   .copy = stream->copy,
                                   .path = stream->name,
                                   .problem = problem,
                                   .summary = out_summary};
    *out_summary = (struct backup_summary){0};
    enum status status = backup_read_frames(&reader, visit, context);
    buffer_close(&reader.frame);
    buffer_close(&reader.rows);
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
