/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/decode/merge.h"

#include <string.h>

#include "proto/decode/decode.h"
#include "shard/base/assert.h"
#include "shard/base/encode.h"

/* One occurrence of a field on the wire. */
struct merge_field {
    const ProtobufCFieldDescriptor *descriptor; /* NULL: unknown */
    bool is_message;
    struct slice content; /* of a message */
    struct slice whole;   /* with its tag */
};

struct merge_part {
    struct slice bytes;
    struct merge_part *next;
};

struct merge_list {
    struct merge_part *first;
    struct merge_part *last;
};

/* The output is never longer than the input. */
struct merger {
    struct arena scratch;
    uint8_t *next;
    const uint8_t *end;
};

static bool merge_next_field(const ProtobufCMessageDescriptor *descriptor,
                             struct reader *reader, struct merge_field *out)
{
    const uint8_t *start = reader->next;
    if (reader_left(reader) == 0) {
        return false;
    }
    uint64_t tag = read_varint(reader);
    uint64_t wire = tag & 7;
    if (wire == WIRE_LENGTH) {
        out->content = read_bytes(reader);
    } else if (wire == WIRE_VARINT) {
        /* Skipped by hand: read_varint rejects an overflow that protobuf truncates. */
        while (read_u8(reader) >= 0x80) {
        }
    } else {
        (void)read_raw(reader, wire == WIRE_64BIT ? 8 : 4);
    }
    out->descriptor =
        protobuf_c_message_descriptor_get_field(descriptor, (unsigned)(tag >> 3));
    out->is_message = wire == WIRE_LENGTH && out->descriptor != NULL &&
                      out->descriptor->type == PROTOBUF_C_TYPE_MESSAGE;
    out->whole = slice_of(start, (size_t)(reader->next - start));
    return !reader->failed;
}

/* NOLINTBEGIN(misc-no-recursion): the caller bounds the nesting */

/* May also be true for a message type of more than 64 fields, which only costs a copy. */
static bool merge_needed(const ProtobufCMessageDescriptor *descriptor, struct slice bytes)
{
    struct reader reader;
    struct merge_field field;
    uint64_t seen = 0;
    reader_init(&reader, bytes);
    while (merge_next_field(descriptor, &reader, &field)) {
        if (!field.is_message) {
            continue;
        }
        uint64_t bit = (uint64_t)1 << ((field.descriptor - descriptor->fields) % 64);
        if ((seen & bit) != 0 ||
            merge_needed(field.descriptor->descriptor, field.content)) {
            return true;
        }
        seen |= field.descriptor->label != PROTOBUF_C_LABEL_REPEATED ? bit : 0;
    }
    return false;
}

static uint8_t *merge_reserve(struct merger *merger, size_t size)
{
    ASSERT(size <= (size_t)(merger->end - merger->next));
    merger->next += size;
    return merger->next - size;
}

static void merge_copy(struct merger *merger, struct slice bytes)
{
    memcpy(merge_reserve(merger, bytes.size), bytes.data, bytes.size);
}

static size_t merge_varint_size(uint64_t value)
{
    size_t size = 1;
    while ((value >>= 7) != 0) {
        size++;
    }
    return size;
}

/* Pads the value to `size` bytes. */
static void merge_store_varint(uint8_t *out, size_t size, uint64_t value)
{
    for (size_t i = 0; i < size; i++, value >>= 7) {
        out[i] = (uint8_t)((value & 0x7f) | (i + 1 < size ? 0x80 : 0));
    }
}

static enum status merge_message(struct merger *merger,
                                 const ProtobufCMessageDescriptor *descriptor,
                                 const struct merge_part *parts);

/* Writes one occurrence of the field that has the content of all the parts. */
static enum status merge_submessage(struct merger *merger,
                                    const ProtobufCFieldDescriptor *field,
                                    const struct merge_part *parts)
{
    uint64_t tag = (uint64_t)field->id << 3 | WIRE_LENGTH;
    size_t size_max = 0;
    for (const struct merge_part *part = parts; part != NULL; part = part->next) {
        size_max += part->bytes.size;
    }
    size_t tag_size = merge_varint_size(tag), length_size = merge_varint_size(size_max);
    uint8_t *header = merge_reserve(merger, tag_size + length_size);
    const uint8_t *content = merger->next;
    if (parts->next != NULL || merge_needed(field->descriptor, parts->bytes)) {
        TRY(merge_message(merger, field->descriptor, parts));
    } else {
        merge_copy(merger, parts->bytes);
    }
    merge_store_varint(header, tag_size, tag);
    merge_store_varint(header + tag_size, length_size,
                       (uint64_t)(merger->next - content));
    return STATUS_OK;
}

/* Setting a member of a oneof discards the parts of its other members. */
static void merge_select(const ProtobufCMessageDescriptor *descriptor,
                         const ProtobufCFieldDescriptor *field, struct merge_list *lists)
{
    if (field == NULL || (field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) == 0) {
        return;
    }
    for (unsigned i = 0; i < descriptor->n_fields; i++) {
        const ProtobufCFieldDescriptor *other = &descriptor->fields[i];
        if (other != field && other->quantifier_offset == field->quantifier_offset) {
            lists[i] = (struct merge_list){0};
        }
    }
}

/* Singular submessages wait in `lists`; every other field keeps its order. */
static enum status merge_take(struct merger *merger,
                              const ProtobufCMessageDescriptor *descriptor,
                              const struct merge_field *field, struct merge_list *lists)
{
    merge_select(descriptor, field->descriptor, lists);
    if (!field->is_message) {
        merge_copy(merger, field->whole);
        return STATUS_OK;
    }
    if (field->descriptor->label == PROTOBUF_C_LABEL_REPEATED) {
        return merge_submessage(merger, field->descriptor,
                                &(struct merge_part){.bytes = field->content});
    }
    struct merge_list *list = &lists[field->descriptor - descriptor->fields];
    struct merge_part *part = arena_alloc(&merger->scratch, sizeof *part);
    if (part == NULL) {
        return STATUS_TOO_LARGE;
    }
    *part = (struct merge_part){.bytes = field->content};
    *(list->first == NULL ? &list->first : &list->last->next) = part;
    list->last = part;
    return STATUS_OK;
}

static enum status merge_message(struct merger *merger,
                                 const ProtobufCMessageDescriptor *descriptor,
                                 const struct merge_part *parts)
{
    struct merge_list *lists =
        arena_zalloc(&merger->scratch, (descriptor->n_fields + 1) * sizeof *lists);
    if (lists == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (const struct merge_part *part = parts; part != NULL; part = part->next) {
        struct reader reader;
        struct merge_field field;
        reader_init(&reader, part->bytes);
        while (merge_next_field(descriptor, &reader, &field)) {
            TRY(merge_take(merger, descriptor, &field, lists));
        }
        if (reader.failed) {
            return STATUS_INVALID;
        }
    }
    for (unsigned i = 0; i < descriptor->n_fields; i++) {
        if (lists[i].first != NULL) {
            TRY(merge_submessage(merger, &descriptor->fields[i], lists[i].first));
        }
    }
    return STATUS_OK;
}

/* NOLINTEND(misc-no-recursion) */

enum status merge_parts(const ProtobufCMessageDescriptor *descriptor, struct slice bytes,
                        struct arena *arena, struct slice *out_bytes)
{
    if (!merge_needed(descriptor, bytes)) {
        *out_bytes = bytes;
        return STATUS_OK;
    }
    uint8_t *merged = arena_alloc(arena, bytes.size);
    if (merged == NULL) {
        return STATUS_TOO_LARGE;
    }
    struct merger merger = {.next = merged, .end = merged + bytes.size};
    arena_init_scratch(&merger.scratch, arena, NULL, 0);
    enum status status =
        merge_message(&merger, descriptor, &(struct merge_part){.bytes = bytes});
    arena_close(&merger.scratch);
    if (status == STATUS_OK) {
        *out_bytes = slice_of(merged, (size_t)(merger.next - merged));
    }
    return status;
}
