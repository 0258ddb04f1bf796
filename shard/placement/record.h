/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Tagged records, the extensible part of the directory's bytes: tag varint | payload bytes.
 * A new feature adds a tag behind a feature level. An unknown tag is an error, because a
 * replica that skipped one would diverge. Private to this directory.
 */
#ifndef SOUK_SHARD_PLACEMENT_RECORD_H
#define SOUK_SHARD_PLACEMENT_RECORD_H

#include "shard/base/encode.h"
#include "shard/placement/spec.h"

/* Appends the record to `out` and empties `payload`. */
static inline void record_flush(struct buffer *out, uint64_t tag, struct buffer *payload)
{
    encode_varint(out, tag);
    encode_bytes(out, buffer_slice(payload));
    buffer_clear(payload);
}

/* Reads one payload to its end. Returns false for an unknown tag. */
typedef bool record_reader(uint64_t tag, struct reader *payload, void *context);

/* CHECKSUM, VERSION. */
static inline enum status record_read_all(struct slice bytes, record_reader *read,
                                          void *context)
{
    struct reader records;
    reader_init(&records, bytes);
    while (reader_left(&records) > 0) {
        struct reader payload;
        uint64_t tag = read_varint(&records);
        reader_init(&payload, read_bytes(&records));
        if (records.failed) {
            return STATUS_CHECKSUM;
        }
        if (!read(tag, &payload, context)) {
            return STATUS_VERSION;
        }
        TRY(reader_finish(&payload));
    }
    return STATUS_OK;
}

static inline uint64_t record_read_bounded(struct reader *reader, uint64_t max)
{
    uint64_t value = read_varint(reader);
    if (value > max) {
        reader_fail(reader);
        return 0;
    }
    return value;
}

static inline void record_read_label(struct reader *reader,
                                     char out[static SPEC_LABEL_BYTES_MAX + 1])
{
    if (!spec_label_set(out, read_bytes(reader))) {
        reader_fail(reader);
    }
}

#endif
