/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/import/order_json.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "client/cli/core/text.h"
#include "shard/base/arena.h"

void order_json_raw(struct buffer *out, const char *json)
{
    buffer_append(out, json, strlen(json));
}

void order_json_member(struct buffer *out, const char *key, const char *json)
{
    if (out->size > 0 && strchr("{[", out->data[out->size - 1]) == NULL) {
        order_json_raw(out, ",");
    }
    if (key != NULL) {
        order_json_raw(out, "\"");
        order_json_raw(out, key);
        order_json_raw(out, "\":");
    }
    order_json_raw(out, json);
}

void order_json_text(struct buffer *out, const char *key, const char *text)
{
    if (text == NULL || text[0] == '\0') {
        return;
    }
    order_json_member(out, key, "\"");
    for (; *text != '\0'; text++) {
        if (*text == '"' || *text == '\\') {
            order_json_raw(out, "\\");
        }
        *buffer_extend(out, 1) = (uint8_t)*text;
    }
    order_json_raw(out, "\"");
}

void order_json_number(struct buffer *out, const char *key, int64_t number)
{
    char text[sizeof "-9223372036854775808"];
    if (number != 0) {
        (void)snprintf(text, sizeof text, "%" PRId64, number);
        order_json_member(out, key, text);
    }
}

void order_json_time(struct buffer *out, const char *key, int64_t time_ms)
{
    char text[TEXT_TIME_BYTES];
    text_time_format(time_ms, text);
    order_json_text(out, key, text);
}

void order_json_money(struct buffer *out, const char *key, const struct souk_money *money)
{
    if (money->currency[0] != '\0') {
        order_json_member(out, key, "{");
        order_json_text(out, "currency", money->currency);
        order_json_number(out, "units", money->units);
        order_json_number(out, "nanos", money->nanos);
        order_json_raw(out, "}");
    }
}

const char *order_json_finish(struct buffer *out, struct arena *arena)
{
    buffer_append(out, "", 1);
    const char *text = arena_copy(arena, out->data, out->size);
    buffer_close(out);
    return text;
}
