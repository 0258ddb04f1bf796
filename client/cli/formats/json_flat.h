/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Splits the commonest kind of JSON row without allocating: a small object whose values are integers and strings of
 * printable ASCII without escapes. Parsing with jansson is half of the CPU of streaming such a row. Pure.
 */
#ifndef SOUK_CLIENT_CLI_JSON_FLAT_H
#define SOUK_CLIENT_CLI_JSON_FLAT_H

#include <stdbool.h>

#include "shard/base/slice.h"

enum {
    JSON_FLAT_MEMBERS_MAX = 16,
    JSON_FLAT_BYTES_MAX = 1024,
};

struct json_flat {
    const char *names[JSON_FLAT_MEMBERS_MAX]; /* in `bytes`, as are the values */
    const char *values[JSON_FLAT_MEMBERS_MAX];
    bool numeric[JSON_FLAT_MEMBERS_MAX];
    size_t count;
    char bytes[JSON_FLAT_BYTES_MAX];
};

/* False for any other text, valid or not. */
bool json_flat_split(struct slice text, struct json_flat *out);

#endif
