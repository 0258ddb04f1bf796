/* SPDX-License-Identifier: Apache-2.0 */
/* The reader that the scrubs of all kinds of file share. */
#ifndef SOUK_SHARD_STORAGE_SCRUB_PRIVATE_H
#define SOUK_SHARD_STORAGE_SCRUB_PRIVATE_H

#include "shard/storage/scrub.h"

struct scrub_reader {
    const struct scrub_file *file;
    int descriptor;
    scrub_pacer *pace;
    void *context;
    uint8_t *window; /* aligned for O_DIRECT */
    size_t capacity;
    uint64_t offset;
    size_t size;
};

/* The bytes are valid until the next read. CHECKSUM, also past the end of the file; CANCELLED. */
MUST_USE enum status scrub_read(struct scrub_reader *reader, uint64_t offset,
                                uint64_t size, struct slice *out_bytes);
MUST_USE enum status scrub_table(struct scrub_reader *reader);
MUST_USE enum status scrub_manifest(struct scrub_reader *reader);
MUST_USE enum status scrub_segment(struct scrub_reader *reader);

#endif
