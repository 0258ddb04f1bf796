/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/formats/json_flat.h"

#include <string.h>

enum {
    DIGITS_MAX = 18, /* so that it fits 64 bits */
};

static char *skip_spaces(char *at)
{
    while (*at == ' ') {
        at++;
    }
    return at;
}

/* Ends the string at its closing quote, and returns what follows; NULL if there is no such string. */
static char *take_string(char *at, const char **out_text)
{
    if (*at != '"') {
        return NULL;
    }
    *out_text = ++at;
    while (*at >= ' ' && *at <= '~' && *at != '"' && *at != '\\') {
        at++;
    }
    if (*at != '"') {
        return NULL;
    }
    *at = '\0';
    return at + 1;
}

/* What follows the integer; NULL if there is none, or it is not written as it would be printed. */
static char *take_integer(char *at)
{
    char *digits = at + (*at == '-'), *end = digits;
    while (*end >= '0' && *end <= '9') {
        end++;
    }
    bool plain =
        end > digits && end - digits <= DIGITS_MAX && (*digits != '0' || end == at + 1);
    return plain ? end : NULL;
}

/* Returns the place of the separator after the member, and that in *out_separator; or NULL. */
static char *take_member(char *at, struct json_flat *flat, char *out_separator)
{
    size_t place = flat->count++;
    at = take_string(skip_spaces(at), &flat->names[place]);
    if (at == NULL || *(at = skip_spaces(at)) != ':') {
        return NULL;
    }
    for (size_t i = 0; i < place; i++) {
        if (strcmp(flat->names[i], flat->names[place]) == 0) {
            return NULL;
        }
    }
    at = skip_spaces(at + 1);
    flat->values[place] = at;
    flat->numeric[place] = *at != '"';
    char *end =
        flat->numeric[place] ? take_integer(at) : take_string(at, &flat->values[place]);
    if (end == NULL) {
        return NULL;
    }
    at = skip_spaces(end);
    *out_separator = *at;
    *end = '\0';
    return at;
}

bool json_flat_split(struct slice text, struct json_flat *out)
{
    char *at = out->bytes, separator = ',';
    if (text.size == 0 || text.size >= sizeof out->bytes || text.data[0] != '{') {
        return false;
    }
    memcpy(at, text.data, text.size);
    at[text.size] = '\0';
    out->count = 0;
    while (at != NULL && separator == ',' && out->count < JSON_FLAT_MEMBERS_MAX) {
        at = take_member(at + 1, out, &separator);
    }
    return at != NULL && separator == '}' && at + 1 == out->bytes + text.size;
}
