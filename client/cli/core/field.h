/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the fields of a response from cli_rpc. A missing object or field reads as empty. */
#ifndef SOUK_CLIENT_CLI_CORE_FIELD_H
#define SOUK_CLIENT_CLI_CORE_FIELD_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "client/cli/core/output.h"

const char *field_text(const json_t *object, const char *key);
int64_t field_number(const json_t *object, const char *key);
/* For a uint64 or fixed64, which arrives as a string above 2^63 - 1. */
uint64_t field_unsigned(const json_t *object, const char *key);
bool field_flag(const json_t *object, const char *key);
bool field_is(const json_t *object, const char *key, const char *text);
/* Returns the element of an array that has this number under `key`, or NULL. */
json_t *field_find(const json_t *array, const char *key, int64_t number);
/* Returns an enum value in lower case and without its prefix: "held" for HOLD_STATE_HELD.
 * A value that this release does not know is "?". */
json_t *field_word(const json_t *object, const char *key, const char *prefix);
struct souk_money field_money(const json_t *object, const char *key);
/* Replaces a Money message by a decimal amount and a "currency". */
void field_format_money(json_t *object, const char *key);
/* Copies the field unless it is missing, false, 0 or empty. */
void field_copy(json_t *to, const json_t *from, const char *key);
/* Whether a value is missing, false, 0 or empty. */
bool field_is_empty(const json_t *value);

#endif
