/* SPDX-License-Identifier: Apache-2.0 */
/* An archive file with right checksums. The input is its frames: kind u8 | size varint | payload. */
#include <stdlib.h>

#include "shard/backup/archive_file.h"
#include "shard/base/assert.h"
#include "shard/base/encode.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct archive_summary summary = {0};
    struct problem problem;
    struct reader frames;
    char *bytes;
    size_t length;
    struct backup_writer writer = {.file = open_memstream(&bytes, &length)};
    ASSERT(frames_write_start(&writer, "SOUKARC", 1) == STATUS_OK);
    for (reader_init(&frames, slice_of(data, size));
         !frames.failed && reader_left(&frames) > 0;) {
        const enum frame_kind kind = (enum frame_kind)read_u8(&frames);
        ASSERT(frames_write(&writer, kind, read_bytes(&frames)) == STATUS_OK);
    }
    ASSERT(fclose(writer.file) == 0);
    const struct backup_stream stream = {.file = fmemopen(bytes, length, "rb"),
                                         .name = "input"};
    if (archive_read(&stream, &(struct archive_visitor){.verifies = true}, &summary,
                     &problem) == STATUS_OK) {
        ASSERT(archive_cut_follows(&summary.cut, &summary.previous));
    }
    ASSERT(fclose(stream.file) == 0);
    archive_summary_close(&summary);
    free(bytes);
    return 0;
}
