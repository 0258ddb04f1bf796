/* SPDX-License-Identifier: Apache-2.0 */
/* A segment holds consecutive batches, up to the first one of its successor. A synced batch of the
 * open segment never changes, because each batch is padded to whole blocks. */
#include <stdio.h>

#include "shard/base/memory.h"
#include "shard/storage/scrub_private.h"
#include "shard/storage/segment_log_private.h"

void scrub_list_segments(struct log_store *log, struct buffer *files)
{
    struct segment_log *segments = CONTAINER_OF(log, struct segment_log, store);
    pthread_mutex_lock(&segments->lock);
    for (size_t i = 0; i < segments->files.live_count; i++) {
        bool open = i + 1 == segments->files.live_count;
        const struct segment *segment = segments->files.live[i];
        struct scrub_file file = {.kind = SCRUB_SEGMENT,
                                  .bytes = segment->bytes,
                                  .log_id = segments->log_id,
                                  .sequence = segment->sequence,
                                  .first_batch = segment->first_number,
                                  .end_batch =
                                      open ? segments->next_number
                                           : segments->files.live[i + 1]->first_number};
        segment_files_name(segment->sequence, file.name, sizeof file.name);
        buffer_append(files, &file, sizeof file);
    }
    pthread_mutex_unlock(&segments->lock);
}

static bool scrub_batch_sound(struct slice batch, const struct segment_header *header,
                              uint64_t log_id)
{
    bool sound = segment_directory_valid(batch, header, log_id);
    for (uint32_t i = 0; sound && i < header->group_count; i++) {
        struct segment_group group;
        segment_directory_get(batch, i, &group);
        sound = segment_checksum(slice_of(batch.data + group.offset, group.bytes), log_id,
                                 header->number) == group.checksum;
    }
    return sound;
}

enum status scrub_segment(struct scrub_reader *reader)
{
    const struct scrub_file *file = reader->file;
    uint64_t offset = 0;
    for (uint64_t number = file->first_batch; number < file->end_batch; number++) {
        struct segment_header header;
        struct slice bytes;
        TRY(scrub_read(reader, offset, SEGMENT_HEADER_BYTES, &bytes));
        if (segment_header_decode(bytes, file->log_id, &header) != STATUS_OK ||
            header.number != number || header.sequence != file->sequence ||
            header.offset != offset) {
            return STATUS_CHECKSUM;
        }
        TRY(scrub_read(reader, offset, header.bytes, &bytes));
        if (!scrub_batch_sound(bytes, &header, file->log_id)) {
            return STATUS_CHECKSUM;
        }
        offset += segment_padded(header.bytes);
    }
    return STATUS_OK;
}
