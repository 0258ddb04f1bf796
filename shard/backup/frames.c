/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/backup/frames.h"

#include <errno.h>
#include <string.h>
#include <zstd.h>

#include "shard/base/assert.h"
#include "shard/base/encode.h"
#include "shard/base/hash.h"
#include "shard/base/wire.h"

enum {
    FRAME_HEAD_BYTES = 5,
    FRAME_CHECKSUM_BYTES = 8,
    COMPRESSION_LEVEL = 1, /* a backup's pages are packed on a shard's loop */
};

static uint64_t frame_checksum(uint64_t previous, uint8_t kind, struct slice payload)
{
    return hash64(payload, previous + kind);
}

/* --- Pages ----------------------------------------------------------------------------- */

void backup_page_encode(uint64_t shard_id, struct slice contents, struct buffer *out)
{
    size_t bound = ZSTD_compressBound(contents.size);
    wire_u64(WIRE_WRITER(out), &shard_id);
    size_t size = ZSTD_compress(buffer_extend(out, bound), bound, contents.data,
                                contents.size, COMPRESSION_LEVEL);
    ASSERT(!ZSTD_isError(size));
    out->size -= bound - size;
}

uint64_t backup_page_shard(struct slice payload)
{
    return wire_varint(WIRE_READER(payload, NULL), 0);
}

bool backup_page_decode(struct slice payload, struct buffer *out)
{
    struct wire *page = WIRE_READER(payload, NULL);
    (void)wire_varint(page, 0);
    const struct slice packed = wire_unread(page);
    unsigned long long size = ZSTD_getFrameContentSize(packed.data, packed.size);
    buffer_clear(out);
    return wire_ok(page) && size <= BACKUP_FRAME_BYTES_MAX &&
           ZSTD_decompress(buffer_extend(out, size), size, packed.data, packed.size) ==
               size;
}

/* --- Writing --------------------------------------------------------------------------- */

static enum status frames_put(struct backup_writer *writer, const void *data, size_t size)
{
    writer->bytes += size;
    return size == 0 || fwrite(data, size, 1, writer->file) == 1 ? STATUS_OK : STATUS_IO;
}

enum status frames_write_start(struct backup_writer *writer, const char *magic,
                               uint8_t version)
{
    TRY(frames_put(writer, magic, FRAME_MAGIC_BYTES));
    return frames_put(writer, &version, 1);
}

enum status frames_write(struct backup_writer *writer, enum frame_kind kind,
                         struct slice payload)
{
    uint8_t head[FRAME_HEAD_BYTES] = {(uint8_t)kind};
    uint8_t checksum[FRAME_CHECKSUM_BYTES];
    store_le32(head + 1, (uint32_t)payload.size);
    writer->checksum = frame_checksum(writer->checksum, head[0], payload);
    store_le64(checksum, writer->checksum);
    TRY(frames_put(writer, head, sizeof head));
    TRY(frames_put(writer, payload.data, payload.size));
    return frames_put(writer, checksum, sizeof checksum);
}

enum status backup_write_page(struct backup_writer *writer, struct slice payload)
{
    return frames_write(writer, FRAME_PAGE, payload);
}

enum status backup_write_end(struct backup_writer *writer)
{
    TRY(frames_write(writer, FRAME_END, slice_from_string("")));
    return fflush(writer->file) == 0 ? STATUS_OK : STATUS_IO;
}

/* --- Reading --------------------------------------------------------------------------- */

static enum status frames_fail(const struct frame_reader *reader, const char *how)
{
    return problem_set(reader->problem, STATUS_CHECKSUM, "",
                       "%.200s is %s at byte %llu; %s", reader->stream.name, how,
                       (unsigned long long)reader->frame_at, reader->remedy);
}

enum status frames_damaged(const struct frame_reader *reader)
{
    return frames_fail(reader, "damaged");
}

static enum status frames_get(struct frame_reader *reader, void *data, size_t size)
{
    if (fread(data, size, 1, reader->stream.file) == 1) {
        reader->bytes += size;
        if (reader->stream.copy != NULL) {
            (void)fwrite(data, size, 1, reader->stream.copy);
        }
        return STATUS_OK;
    }
    return ferror(reader->stream.file)
               ? problem_set(reader->problem, STATUS_IO, "", "%.200s cannot be read: %s",
                             reader->stream.name, strerror(errno))
               : frames_fail(reader, "truncated");
}

enum status frames_read_start(struct frame_reader *reader, const char *magic,
                              bool *out_matches, uint8_t *out_version)
{
    uint8_t start[FRAME_MAGIC_BYTES + 1];
    TRY(frames_get(reader, start, sizeof start));
    *out_matches = memcmp(start, magic, FRAME_MAGIC_BYTES) == 0;
    *out_version = start[FRAME_MAGIC_BYTES];
    return STATUS_OK;
}

enum status frames_read(struct frame_reader *reader)
{
    uint8_t head[FRAME_HEAD_BYTES];
    reader->frame_at = reader->bytes;
    TRY(frames_get(reader, head, sizeof head));
    size_t size = load_le32(head + 1);
    if (size > BACKUP_FRAME_BYTES_MAX) {
        return frames_damaged(reader);
    }
    buffer_clear(&reader->payload);
    uint8_t *bytes = buffer_extend(&reader->payload, size + FRAME_CHECKSUM_BYTES);
    TRY(frames_get(reader, bytes, size + FRAME_CHECKSUM_BYTES));
    reader->payload.size = size;
    reader->checksum = frame_checksum(reader->checksum, head[0], slice_of(bytes, size));
    reader->kind = head[0];
    if (reader->checksum != load_le64(bytes + size)) {
        return frames_damaged(reader);
    }
    if (reader->kind == FRAME_END && fgetc(reader->stream.file) != EOF) {
        reader->frame_at = reader->bytes;
        return frames_fail(reader, "followed by other data");
    }
    return STATUS_OK;
}
