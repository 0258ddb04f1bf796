/* SPDX-License-Identifier: Apache-2.0 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "shard/base/assert.h"
#include "shard/storage/file.h"
#include "shard/storage/scrub_private.h"

enum {
    SCRUB_ALIGN_BYTES = 4096,
    SCRUB_WINDOW_BYTES = 128 << 10,
};

static enum status scrub_fill(struct scrub_reader *reader, uint64_t offset, size_t size)
{
    if (size > reader->capacity) {
        free(reader->window);
        reader->window = aligned_alloc(SCRUB_ALIGN_BYTES, size);
        ASSERT(reader->window != NULL);
        reader->capacity = size;
    }
    ssize_t got = pread(reader->descriptor, reader->window, size, (off_t)offset);
    /* Some file systems refuse O_DIRECT only now. */
    if (got < 0 && errno == EINVAL && fcntl(reader->descriptor, F_SETFL, 0) == 0) {
        got = pread(reader->descriptor, reader->window, size, (off_t)offset);
    }
    reader->offset = offset;
    reader->size = got > 0 ? (size_t)got : 0;
    return reader->pace(reader->context, reader->size) ? STATUS_OK : STATUS_CANCELLED;
}

enum status scrub_read(struct scrub_reader *reader, uint64_t offset, uint64_t size,
                       struct slice *out_bytes)
{
    if (offset > reader->file->bytes || size > reader->file->bytes - offset) {
        return STATUS_CHECKSUM;
    }
    if (offset < reader->offset || offset + size > reader->offset + reader->size) {
        uint64_t start = offset / SCRUB_ALIGN_BYTES * SCRUB_ALIGN_BYTES;
        TRY(scrub_fill(reader, start,
                       ((offset + size - start) / SCRUB_WINDOW_BYTES + 1) *
                           SCRUB_WINDOW_BYTES));
    }
    if (offset + size > reader->offset + reader->size) {
        return STATUS_CHECKSUM;
    }
    *out_bytes = slice_of(reader->window + (offset - reader->offset), size);
    return STATUS_OK;
}

enum status scrub_check(const char *directory, const struct scrub_file *file,
                        scrub_pacer *pace, void *context)
{
    char path[FILE_PATH_BYTES_MAX + 2 * SCRUB_NAME_BYTES];
    struct scrub_reader reader = {.file = file, .pace = pace, .context = context};
    (void)snprintf(path, sizeof path, "%s/%s", directory, file->name);
    reader.descriptor = open(path, O_RDONLY | O_CLOEXEC);
    if (reader.descriptor < 0) {
        return errno == ENOENT ? STATUS_NOT_FOUND
               : errno == EIO  ? STATUS_CHECKSUM
                               : STATUS_IO;
    }
    (void)fcntl(reader.descriptor, F_SETFL, O_DIRECT);
    enum status status = file->kind == SCRUB_SEGMENT    ? scrub_segment(&reader)
                         : file->kind == SCRUB_MANIFEST ? scrub_manifest(&reader)
                                                        : scrub_table(&reader);
    free(reader.window);
    close(reader.descriptor);
    return status;
}
