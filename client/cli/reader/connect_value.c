/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/reader/connect_value.h"

#include <stdio.h>
#include <string.h>

#include "client/cli/core/field.h"
#include "client/cli/core/text.h"
#include "shard/base/base64.h"

enum {
    CONNECT_DECIMAL_BYTES_MAX = 16, /* 38 digits */
    CONNECT_SCALE_MAX = 64,
    CONNECT_DEPTH_MAX = 8,
    CONNECT_DAYS_MAX = 2932896, /* 9999-12-31 */
    CONNECT_DAY_MS = 24 * 60 * 60 * 1000,
};

json_t *connect_decimal(const json_t *encoded, json_int_t scale)
{
    uint8_t bytes[2 * CONNECT_DECIMAL_BYTES_MAX];
    const struct slice text =
        slice_of(json_string_value(encoded), json_string_length(encoded));
    size_t size = 0;
    if (text.size == 0 || text.size % 4 != 0 || text.size > sizeof bytes ||
        scale < -CONNECT_SCALE_MAX || scale > CONNECT_SCALE_MAX ||
        !base64_decode(text, BASE64_JSON, bytes, &size) || size == 0 ||
        size > CONNECT_DECIMAL_BYTES_MAX) {
        return NULL;
    }
    /* The digits are in two's complement, with the highest byte first. */
    __extension__ __int128 digits = bytes[0] < 128 ? bytes[0] : bytes[0] - 256;
    for (size_t i = 1; i < size; i++) {
        digits = digits * 256 + bytes[i];
    }
    for (; scale > 0 && digits % 10 == 0; scale--) {
        digits /= 10;
    }
    if (scale == 0 && digits >= INT64_MIN && digits <= INT64_MAX) {
        return json_integer((json_int_t)digits);
    }
    double power = 1;
    for (json_int_t left = scale < 0 ? -scale : scale; left > 0; left--) {
        power *= 10;
    }
    return json_real(scale < 0 ? (double)digits * power : (double)digits / power);
}

static json_t *connect_date(json_int_t days)
{
    char text[TEXT_TIME_BYTES];
    if (days <= 0 || days > CONNECT_DAYS_MAX) {
        return NULL;
    }
    text_time_format(days * CONNECT_DAY_MS, text);
    return json_stringn(text, strcspn(text, "T"));
}

/* Returns NULL if the value stays as it is. */
static json_t *connect_convert(const json_t *value, const json_t *schema)
{
    const json_t *own_scale = json_object_get(value, "scale");
    const char *type = strrchr(field_text(schema, "name"), '.');
    int64_t scale;
    if (json_is_integer(own_scale) && json_object_size(value) == 2) {
        return connect_decimal(json_object_get(value, "value"),
                               json_integer_value(own_scale));
    }
    if (type == NULL) {
        return NULL;
    }
    if (strcmp(type, ".Decimal") == 0 &&
        text_number(field_text(json_object_get(schema, "parameters"), "scale"), &scale)) {
        return connect_decimal(value, scale);
    }
    if (strcmp(type, ".NanoTimestamp") == 0 && json_is_integer(value)) {
        return json_integer(json_integer_value(value) / 1000000);
    }
    return strcmp(type, ".Date") == 0 ? connect_date(json_integer_value(value)) : NULL;
}

/* Members usually come in the order of their schema, so the search begins at `place`. */
static const json_t *connect_member_schema(const json_t *schema, const char *name,
                                           size_t place)
{
    const json_t *fields = json_object_get(schema, "fields");
    const size_t count = json_array_size(fields);
    for (size_t i = 0; i < count; i++) {
        const json_t *field = json_array_get(fields, (place + i) % count);
        if (field_is(field, "field", name)) {
            return field;
        }
    }
    return NULL;
}

/* NOLINTNEXTLINE(misc-no-recursion): CONNECT_DEPTH_MAX bounds it. */
static void connect_decode_at(json_t *value, const json_t *schema, unsigned depth)
{
    static const char unsent[] = "__debezium_unavailable_value";
    const char *name;
    json_t *member;
    void *next;
    size_t place = 0;
    if (depth == CONNECT_DEPTH_MAX) {
        return;
    }
    for (size_t i = 0; i < json_array_size(value); i++) {
        connect_decode_at(json_array_get(value, i), json_object_get(schema, "items"),
                          depth + 1);
    }
    json_object_foreach_safe(value, next, name, member)
    {
        const json_t *own = connect_member_schema(schema, name, place++);
        json_t *plain = connect_convert(member, own);
        if (plain != NULL) {
            json_object_set_new(value, name, plain);
        } else if (json_is_string(member) &&
                   strcmp(json_string_value(member), unsent) == 0) {
            json_object_del(value, name);
        } else {
            connect_decode_at(member, own, depth + 1);
        }
    }
}

void connect_decode(json_t *value, const json_t *schema)
{
    connect_decode_at(value, schema, 0);
}
