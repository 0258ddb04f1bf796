/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/rpc/rpc_message.h"

#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include "proto/decode/decode.h"
#include "proto/decode/merge.h"
#include "shard/base/assert.h"
#include "shard/base/buffer.h"
#include "shard/base/encode.h"
#include "shard/base/utf8.h"

enum {
    WIRE_VARINT_BYTES_MAX = 10,
    /* The last number there is; nobody sends it. It carries the fault of an item. */
    FIELD_NUMBER_FAULT = (1 << 29) - 1,
};

/* --- Text ------------------------------------------------------------------------------
 */

/* No byte has its high bit set and none is zero. */
static bool text_eight_ascii(uint64_t eight)
{
    return ((eight | (eight - 0x0101010101010101u)) & 0x8080808080808080u) == 0;
}

/* The last word overlaps the one before it, so that short text needs no loop over its bytes. */
static bool text_ascii(struct slice text)
{
    const uint8_t *data = text.data;
    if (text.size < 4) {
        return text.size == 0 ||
               ((data[0] - 1u) < 0x7f && (data[text.size / 2] - 1u) < 0x7f &&
                (data[text.size - 1] - 1u) < 0x7f);
    }
    if (text.size < 8) {
        return text_eight_ascii(load_le32(data) |
                                (uint64_t)load_le32(data + text.size - 4) << 32);
    }
    for (size_t at = 0; at + 8 < text.size; at += 8) {
        if (!text_eight_ascii(load_le64(data + at))) {
            return false;
        }
    }
    return text_eight_ascii(load_le64(data + text.size - 8));
}

static __attribute__((noinline)) bool text_utf8(struct slice text)
{
    size_t at = 0;
    while (at < text.size) {
        size_t length;
        uint32_t point;
        if (text.size - at >= 8 && text_eight_ascii(load_le64(text.data + at))) {
            at += 8;
            continue;
        }
        length = utf8_decode(slice_of(text.data + at, text.size - at), &point);
        if (length == 0 || point == 0) {
            return false;
        }
        at += length;
    }
    return true;
}

bool rpc_message_text_valid(struct slice text)
{
    return text_ascii(text) || text_utf8(text);
}

/* --- The check -------------------------------------------------------------------------
 */

struct check {
    bool known_enums_only;
    struct problem *problem;
};

static enum status check_refuse(const struct check *check,
                                const ProtobufCFieldDescriptor *field, const char *reason)
{
    if (check->problem != NULL) {
        return problem_set(check->problem, STATUS_INVALID, field ? field->name : "", "%s",
                           reason);
    }
    return STATUS_INVALID;
}

static bool take_varint(struct slice *bytes, uint64_t *out_value)
{
    uint64_t value = 0;
    size_t most =
        bytes->size < WIRE_VARINT_BYTES_MAX ? bytes->size : WIRE_VARINT_BYTES_MAX;
    for (size_t i = 0; i < most; i++) {
        value |= (uint64_t)(bytes->data[i] & 0x7f) << (7 * i);
        if (bytes->data[i] < 0x80) {
            bytes->data += i + 1;
            bytes->size -= i + 1;
            *out_value = value;
            return true;
        }
    }
    return false;
}

static bool take_bytes(struct slice *bytes, uint64_t size, struct slice *out_taken)
{
    if (size > bytes->size) {
        return false;
    }
    *out_taken = slice_of(bytes->data, (size_t)size);
    bytes->data += size;
    bytes->size -= (size_t)size;
    return true;
}

static const ProtobufCFieldDescriptor *
find_field(const ProtobufCMessageDescriptor *descriptor, uint64_t number)
{
    unsigned low = 0, high = descriptor->n_field_ranges;
    while (low < high) {
        unsigned middle = low + (high - low) / 2;
        const ProtobufCIntRange *range = &descriptor->field_ranges[middle];
        unsigned count = range[1].orig_index - range[0].orig_index;
        if (number < (uint64_t)range->start_value) {
            high = middle;
        } else if (number >= (uint64_t)range->start_value + count) {
            low = middle + 1;
        } else {
            return &descriptor->fields[range->orig_index + (unsigned)number -
                                       (unsigned)range->start_value];
        }
    }
    return NULL;
}

/* Puts the field that content lies in before what is named within it: "lines[2].sku_id".
 * `before` is the message up to that field, walked before without a fault. */
static enum status check_place(const struct check *check,
                               const ProtobufCFieldDescriptor *field, struct slice before,
                               enum status status)
{
    char rest[sizeof check->problem->field];
    unsigned index = 0;
    if (check->problem == NULL) {
        return status;
    }
    while (before.size > 0) {
        uint64_t tag = 0, number = 0;
        struct slice skipped;
        bool whole = take_varint(&before, &tag);
        index += tag >> 3 == field->id;
        whole = whole &&
                ((tag & 7) == WIRE_VARINT  ? take_varint(&before, &number)
                 : (tag & 7) == WIRE_64BIT ? take_bytes(&before, 8, &skipped)
                 : (tag & 7) == WIRE_32BIT ? take_bytes(&before, 4, &skipped)
                                           : take_varint(&before, &number) &&
                                                 take_bytes(&before, number, &skipped));
        ASSERT(whole);
    }
    snprintf(rest, sizeof rest, "%s", check->problem->field);
    if (field->label == PROTOBUF_C_LABEL_REPEATED &&
        field->type != PROTOBUF_C_TYPE_ENUM) {
        snprintf(check->problem->field, sizeof check->problem->field, "%.40s[%u]%s%.40s",
                 field->name, index, rest[0] != '\0' ? "." : "", rest);
    } else {
        snprintf(check->problem->field, sizeof check->problem->field, "%.40s%s%.48s",
                 field->name, rest[0] != '\0' ? "." : "", rest);
    }
    return status;
}

static enum status check_enum(const struct check *check,
                              const ProtobufCFieldDescriptor *field, uint64_t number)
{
    if (check->known_enums_only && protobuf_c_enum_descriptor_get_value(
                                       field->descriptor, (int)(int32_t)number) == NULL) {
        return check_refuse(check, NULL, "this number is not one of the enum's");
    }
    return STATUS_OK;
}

static enum status check_packed_enums(const struct check *check,
                                      const ProtobufCFieldDescriptor *field,
                                      struct slice bytes)
{
    while (bytes.size > 0) {
        uint64_t number;
        if (!take_varint(&bytes, &number)) {
            return check_refuse(check, NULL, "the packed numbers are cut short");
        }
        TRY(check_enum(check, field, number));
    }
    return STATUS_OK;
}

static enum status check_message(const struct check *check,
                                 const ProtobufCMessageDescriptor *descriptor,
                                 struct slice bytes, unsigned depth);

static enum status check_length(const struct check *check,
                                const ProtobufCFieldDescriptor *field,
                                struct slice content, unsigned depth)
{
    if (field == NULL) {
        return STATUS_OK;
    }
    if (field->type == PROTOBUF_C_TYPE_STRING) {
        return rpc_message_text_valid(content)
                   ? STATUS_OK
                   : check_refuse(check, NULL, "text is UTF-8 without NUL");
    }
    if (field->type == PROTOBUF_C_TYPE_ENUM) {
        return check_packed_enums(check, field, content);
    }
    if (field->type == PROTOBUF_C_TYPE_MESSAGE) {
        if (depth == RPC_MESSAGE_DEPTH_MAX) {
            return check_refuse(check, NULL, "messages are nested too deeply");
        }
        return check_message(check, field->descriptor, content, depth + 1);
    }
    return STATUS_OK;
}

/* One field as it lies in a message. */
struct wire_field {
    const ProtobufCFieldDescriptor *descriptor; /* NULL: not known here */
    enum wire_type type;
    uint64_t number;      /* of a varint */
    struct slice content; /* of the other types */
    struct slice whole;   /* with its tag */
};

static enum status take_field(const struct check *check,
                              const ProtobufCMessageDescriptor *descriptor,
                              struct slice *bytes, struct wire_field *out)
{
    const uint8_t *start = bytes->data;
    uint64_t tag;
    bool whole = true;
    *out = (struct wire_field){0};
    if (!take_varint(bytes, &tag) || tag >> 3 == 0 || tag >> 3 >= FIELD_NUMBER_FAULT) {
        return check_refuse(check, NULL, "the message is malformed");
    }
    out->descriptor = find_field(descriptor, tag >> 3);
    out->type = (enum wire_type)(tag & 7);
    switch (out->type) {
    case WIRE_VARINT:
        whole = take_varint(bytes, &out->number);
        break;
    case WIRE_64BIT:
        whole = take_bytes(bytes, 8, &out->content);
        break;
    case WIRE_LENGTH:
        whole = take_varint(bytes, &out->number) &&
                take_bytes(bytes, out->number, &out->content);
        break;
    case WIRE_32BIT:
        whole = take_bytes(bytes, 4, &out->content);
        break;
    default:
        return check_refuse(check, out->descriptor,
                            "the message uses a wire type unknown here");
    }
    out->whole = slice_of(start, (size_t)(bytes->data - start));
    return whole ? STATUS_OK
                 : check_refuse(check, out->descriptor, "the message is cut short");
}

static enum status check_field(const struct check *check, const struct wire_field *field,
                               unsigned depth)
{
    if (field->type == WIRE_LENGTH) {
        return check_length(check, field->descriptor, field->content, depth);
    }
    return field->type == WIRE_VARINT && field->descriptor != NULL &&
                   field->descriptor->type == PROTOBUF_C_TYPE_ENUM
               ? check_enum(check, field->descriptor, field->number)
               : STATUS_OK;
}

/* What of a message lies before one of its fields. */
static struct slice before_field(struct slice message, const struct wire_field *field)
{
    return slice_of(message.data, (size_t)(field->whole.data - message.data));
}

/* Recurses at most RPC_MESSAGE_DEPTH_MAX levels. */
static enum status check_message(const struct check *check,
                                 const ProtobufCMessageDescriptor *descriptor,
                                 struct slice bytes, unsigned depth)
{
    const struct slice message = bytes;
    while (bytes.size > 0) {
        struct wire_field field;
        enum status status;
        TRY(take_field(check, descriptor, &bytes, &field));
        status = check_field(check, &field, depth);
        if (status != STATUS_OK) {
            return check_place(check, field.descriptor, before_field(message, &field),
                               status);
        }
    }
    return STATUS_OK;
}

enum status rpc_message_check(const ProtobufCMessageDescriptor *descriptor,
                              struct slice bytes, bool known_enums_only,
                              struct problem *problem)
{
    const struct check check = {known_enums_only, problem};
    return check_message(&check, descriptor, bytes, 0);
}

/* --- Unpacking -------------------------------------------------------------------------
 */

struct unpacking {
    struct arena *arena;
    uintptr_t stack_start;
    bool full;
};

/* protobuf-c asks for memory on every level it descends, so the stack is watched here. */
static void *unpacking_alloc(void *data, size_t size)
{
    struct unpacking *unpacking = data;
    uintptr_t here = (uintptr_t)__builtin_frame_address(0);
    uintptr_t used = unpacking->stack_start - here;
    void *piece;
    if (used > RPC_MESSAGE_STACK_BYTES_MAX) {
        return NULL;
    }
    piece = arena_alloc(unpacking->arena, size);
    unpacking->full = unpacking->full || piece == NULL;
    return piece;
}

static void unpacking_free(void *data, void *piece)
{
    (void)data;
    (void)piece; /* the arena is freed as a whole */
}

/* Of bytes that were checked. */
static enum status unpack(const ProtobufCMessageDescriptor *descriptor,
                          struct slice bytes, struct arena *arena,
                          ProtobufCMessage **out_message, struct problem *problem)
{
    struct unpacking unpacking = {.arena = arena,
                                  .stack_start = (uintptr_t)__builtin_frame_address(0)};
    ProtobufCAllocator allocator = {
        .alloc = unpacking_alloc, .free = unpacking_free, .allocator_data = &unpacking};
    enum status status = merge_parts(descriptor, bytes, arena, &bytes);
    ProtobufCMessage *message =
        status == STATUS_OK
            ? protobuf_c_message_unpack(descriptor, &allocator, bytes.size, bytes.data)
            : NULL;
    if (message != NULL) {
        *out_message = message;
        return STATUS_OK;
    }
    if (unpacking.full || status == STATUS_TOO_LARGE) {
        return problem ? problem_set(problem, STATUS_TOO_LARGE, "",
                                     "the message unpacks to more than the limit")
                       : STATUS_TOO_LARGE;
    }
    return problem ? problem_set(problem, STATUS_INVALID, "", "the message is malformed")
                   : STATUS_INVALID;
}

enum status rpc_message_unpack(const ProtobufCMessageDescriptor *descriptor,
                               struct slice bytes, bool known_enums_only,
                               struct arena *arena, ProtobufCMessage **out_message,
                               struct problem *problem)
{
    const struct decode_rules rules = {.allocated_max_bytes = SIZE_MAX,
                                       .text_valid = rpc_message_text_valid,
                                       .known_enums_only = known_enums_only};
    ProtobufCMessage *message = decode_usual(descriptor, bytes, &rules, arena);
    if (message != NULL) {
        *out_message = message;
        return STATUS_OK;
    }
    TRY(rpc_message_check(descriptor, bytes, known_enums_only, problem));
    return unpack(descriptor, bytes, arena, out_message, problem);
}

/* --- Items with faults of their own ----------------------------------------------------
 */

struct mending {
    struct check check;
    const struct rpc_items *items;
    unsigned faults;
};

static bool mending_is_item(const struct mending *mending,
                            const ProtobufCMessageDescriptor *holder,
                            const ProtobufCFieldDescriptor *field)
{
    for (const struct rpc_items *items = mending->items; items->holder != NULL; items++) {
        if (items->holder == holder && strcmp(items->field, field->name) == 0) {
            return true;
        }
    }
    return false;
}

static void mend_append(struct buffer *out, uint64_t number, struct slice content)
{
    encode_varint(out, number << 3 | WIRE_LENGTH);
    encode_bytes(out, content);
}

/* The item without its faulty fields, and with what was wrong with the first of them. */
static enum status mend_item(struct mending *mending,
                             const ProtobufCMessageDescriptor *descriptor,
                             struct slice bytes, unsigned depth, struct buffer *out)
{
    const struct slice item = bytes;
    struct problem first = {0}, problem = {0};
    const struct check check = {true, &problem};
    char fault[sizeof first.field + sizeof first.message];
    int size;
    if (++mending->faults > RPC_MESSAGE_FAULTS_MAX) {
        return STATUS_INVALID;
    }
    while (bytes.size > 0) {
        struct wire_field field;
        enum status status;
        TRY(take_field(&check, descriptor, &bytes, &field));
        status = check_field(&check, &field, depth);
        if (status == STATUS_OK) {
            buffer_append_slice(out, field.whole);
        } else if (first.status == STATUS_OK) {
            check_place(&check, field.descriptor, before_field(item, &field), status);
            first = problem;
        }
    }
    size = snprintf(fault, sizeof fault, "%s%c%s", first.field, '\0', first.message);
    mend_append(out, FIELD_NUMBER_FAULT, slice_of(fault, (size_t)size));
    return STATUS_OK;
}

/* Copies a message that has a fault; not OK when it does not lie in an item alone. */
static enum status mend_message(struct mending *mending,
                                const ProtobufCMessageDescriptor *descriptor,
                                struct slice bytes, unsigned depth, struct buffer *out)
{
    enum status status = STATUS_OK;
    while (bytes.size > 0 && status == STATUS_OK) {
        struct wire_field field;
        struct buffer inner;
        bool item;
        TRY(take_field(&mending->check, descriptor, &bytes, &field));
        if (check_field(&mending->check, &field, depth) == STATUS_OK) {
            buffer_append_slice(out, field.whole);
            continue;
        }
        item = mending_is_item(mending, descriptor, field.descriptor);
        if (depth == RPC_MESSAGE_DEPTH_MAX ||
            field.descriptor->type != PROTOBUF_C_TYPE_MESSAGE ||
            (!item && field.descriptor->label == PROTOBUF_C_LABEL_REPEATED)) {
            return STATUS_INVALID;
        }
        buffer_init(&inner);
        status = (item ? mend_item : mend_message)(mending, field.descriptor->descriptor,
                                                   field.content, depth + 1, &inner);
        mend_append(out, field.descriptor->id, buffer_slice(&inner));
        buffer_close(&inner);
    }
    return status;
}

enum status rpc_message_unpack_items(const ProtobufCMessageDescriptor *descriptor,
                                     struct slice bytes, const struct rpc_items *items,
                                     struct arena *arena, ProtobufCMessage **out_message,
                                     struct problem *problem)
{
    struct mending mending = {.check = {true, NULL}, .items = items};
    enum status status =
        rpc_message_unpack(descriptor, bytes, true, arena, out_message, problem);
    struct buffer mended;
    if (status != STATUS_INVALID || items == NULL) {
        return status;
    }
    buffer_init(&mended);
    if (mend_message(&mending, descriptor, bytes, 0, &mended) == STATUS_OK) {
        status = unpack(descriptor, buffer_slice(&mended), arena, out_message, problem);
    }
    buffer_close(&mended);
    return status;
}

enum status rpc_message_fault(const ProtobufCMessage *message, struct problem *problem)
{
    for (unsigned i = 0; i < message->n_unknown_fields; i++) {
        const ProtobufCMessageUnknownField *field = &message->unknown_fields[i];
        struct slice bytes = slice_of(field->data, field->len);
        uint64_t size;
        if (field->tag == FIELD_NUMBER_FAULT && take_varint(&bytes, &size)) {
            const char *name = (const char *)bytes.data;
            size_t length = strnlen(name, bytes.size);
            ASSERT(length < bytes.size);
            return problem_set(problem, STATUS_INVALID, name, "%s: %.*s", name,
                               (int)(bytes.size - length - 1), name + length + 1);
        }
    }
    return STATUS_OK;
}
