/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Tagged records, the extensible part of the directory's bytes: tag varint | payload bytes.
 * A new feature adds a tag behind a feature level. An unknown tag is an error, because a
 * replica that skipped one would diverge. Private to this directory.
 */
#ifndef SOUK_SHARD_PLACEMENT_RECORD_H
#define SOUK_SHARD_PLACEMENT_RECORD_H

#include "shard/base/wire.h"
#include "shard/placement/spec.h"

/* Describes the payload with this tag. When writing, `index` selects the node, replica or shard
 * of `object` that the record is about. */
typedef void record_payload_wire(struct wire *wire, uint64_t tag, void *object,
                                 size_t index);

static inline void record_write(struct buffer *out, record_payload_wire *describe,
                                uint64_t tag, const void *object, size_t index)
{
    struct buffer payload = {0};
    describe(WIRE_WRITER(&payload), tag, (void *)(uintptr_t)object, index);
    wire_varint(WIRE_WRITER(out), tag);
    wire_bytes(WIRE_WRITER(out), buffer_slice(&payload));
    buffer_close(&payload);
}

/* CHECKSUM, VERSION. */
static inline enum status record_read_all(struct slice bytes,
                                          record_payload_wire *describe, void *object)
{
    struct wire *records = WIRE_READER(bytes, NULL);
    while (wire_unread(records).size > 0) {
        uint64_t tag = wire_varint(records, 0);
        struct wire *payload = WIRE_READER(wire_bytes(records, slice_of(NULL, 0)), NULL);
        TRY(wire_result(records));
        describe(payload, tag, object, 0);
        TRY(wire_finish(payload));
    }
    return STATUS_OK;
}

static inline void label_wire(struct wire *wire,
                              char label[static SPEC_LABEL_BYTES_MAX + 1])
{
    const struct slice text = wire_string(wire, label, SPEC_LABEL_BYTES_MAX + 1);
    wire_require(wire, spec_label_valid(text));
}

#endif
