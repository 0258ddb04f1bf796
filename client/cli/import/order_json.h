/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Appends members to a JSON object in a buffer, leaving out those that are empty. An order is written as text,
 * because a tree would take a dozen allocations for each line. Pure.
 */
#ifndef SOUK_CLIENT_CLI_IMPORT_ORDER_JSON_H
#define SOUK_CLIENT_CLI_IMPORT_ORDER_JSON_H

#include "client/include/souk/common.h"
#include "shard/base/buffer.h"

void order_json_raw(struct buffer *out, const char *json);
/* Appends a comma if one is needed, the key unless it is NULL, and the start of the value. */
void order_json_member(struct buffer *out, const char *key, const char *json);
/* `text` has no control characters, and may be NULL. */
void order_json_text(struct buffer *out, const char *key, const char *text);
void order_json_number(struct buffer *out, const char *key, int64_t number);
void order_json_time(struct buffer *out, const char *key, int64_t time_ms);
void order_json_money(struct buffer *out, const char *key,
                      const struct souk_money *money);

struct arena;
/* Moves the text to the arena, and closes the buffer. */
const char *order_json_finish(struct buffer *out, struct arena *arena);

#endif
