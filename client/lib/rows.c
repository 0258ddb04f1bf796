/* SPDX-License-Identifier: Apache-2.0 */
#include "client/lib/rows.h"

#include "proto/souk/v1/catalog.pb-c.h"
#include "shard/base/assert.h"

char *convert_text(const char *text)
{
    return mapping_borrow(text ? text : "");
}

void *convert_array(struct arena *arena, size_t count, size_t size, void ***out_pointers)
{
    uint8_t *messages = arena_zalloc(arena, count * size);
    void **pointers = arena_alloc(arena, count * sizeof *pointers);
    for (size_t i = 0; i < count; i++) {
        pointers[i] = messages + i * size;
    }
    *out_pointers = pointers;
    return messages;
}

Google__Protobuf__Timestamp *convert_time(struct arena *arena, int64_t time_ms)
{
    Google__Protobuf__Timestamp *time;
    int64_t rest = time_ms % 1000;
    if (time_ms == 0) {
        return NULL;
    }
    time = arena_alloc(arena, sizeof *time);
    google__protobuf__timestamp__init(time);
    time->seconds = time_ms / 1000 - (rest < 0);
    time->nanos = (int32_t)((rest < 0 ? rest + 1000 : rest) * 1000000);
    return time;
}

int64_t convert_time_back(const Google__Protobuf__Timestamp *time)
{
    return time ? time->seconds * 1000 + time->nanos / 1000000 : 0;
}

Google__Protobuf__Duration *convert_duration(struct arena *arena, int64_t duration_ms)
{
    Google__Protobuf__Duration *duration;
    if (duration_ms == 0) {
        return NULL;
    }
    duration = arena_alloc(arena, sizeof *duration);
    google__protobuf__duration__init(duration);
    duration->seconds = duration_ms / 1000;
    duration->nanos = (int32_t)(duration_ms % 1000 * 1000000);
    return duration;
}

Souk__V1__Money *convert_money(struct arena *arena, const struct souk_money *money)
{
    Souk__V1__Money *message;
    if (money->currency[0] == '\0') {
        return NULL;
    }
    message = arena_alloc(arena, sizeof *message);
    souk__v1__money__init(message);
    message->currency = arena_copy(arena, money->currency, sizeof money->currency);
    message->units = money->units;
    message->nanos = money->nanos;
    return message;
}

void convert_money_back(const Souk__V1__Money *money, struct souk_money *out_money)
{
    if (money != NULL) {
        size_t size = strnlen(money->currency, sizeof out_money->currency - 1);
        memcpy(out_money->currency, money->currency, size);
        out_money->units = money->units;
        out_money->nanos = money->nanos;
    }
}

Souk__V1__ReadOptions *convert_read(struct arena *arena, const struct souk_read *read)
{
    Souk__V1__ReadOptions *message;
    if (read->max_staleness_ms == 0 && read->session_token_size == 0) {
        return NULL;
    }
    message = arena_alloc(arena, sizeof *message);
    souk__v1__read_options__init(message);
    if (read->session_token_size > 0) {
        message->consistency_case = SOUK__V1__READ_OPTIONS__CONSISTENCY_SESSION_TOKEN;
        message->session_token.data = mapping_borrow(read->session_token);
        message->session_token.len = read->session_token_size;
    } else {
        message->consistency_case = SOUK__V1__READ_OPTIONS__CONSISTENCY_MAX_STALENESS;
        message->max_staleness = convert_duration(arena, read->max_staleness_ms);
    }
    return message;
}

Google__Protobuf__FieldMask *convert_mask(struct arena *arena, const char *const *paths,
                                          size_t count)
{
    Google__Protobuf__FieldMask *mask;
    if (count == 0) {
        return NULL;
    }
    mask = arena_alloc(arena, sizeof *mask);
    google__protobuf__field_mask__init(mask);
    mask->paths = mapping_borrow(paths);
    mask->n_paths = count;
    return mask;
}

static uint32_t *oneof_case(const ProtobufCMessage *message, const char *name,
                            uint32_t *out_number)
{
    const ProtobufCFieldDescriptor *field =
        protobuf_c_message_descriptor_get_field_by_name(message->descriptor, name);
    ASSERT(field != NULL && (field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0);
    *out_number = field->id;
    return mapping_borrow((const char *)message + field->quantifier_offset);
}

bool convert_choose(ProtobufCMessage *message, const char *field)
{
    uint32_t number;
    uint32_t *chosen = oneof_case(message, field, &number);
    *chosen = *chosen == 0 ? number : *chosen;
    return *chosen == number;
}

bool convert_is_chosen(const ProtobufCMessage *message, const char *field)
{
    uint32_t number;
    const uint32_t *chosen = oneof_case(message, field, &number);
    return *chosen == number;
}
