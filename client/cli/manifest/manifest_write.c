/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/manifest/manifest_write.h"

#include <ctype.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

struct writer {
    FILE *out;
    const char *prefix;
};

static bool ends_with(const char *text, const char *end)
{
    size_t size = strlen(text);
    return size >= strlen(end) && strcasecmp(text + size - strlen(end), end) == 0;
}

bool manifest_is_duration(const char *key)
{
    return ends_with(key, "window") || ends_with(key, "duration");
}

/* Whether YAML reads the text back without quotes, also inside brackets. */
static bool text_is_plain(const char *text)
{
    size_t size = strlen(text);
    for (size_t i = 0; i < size; i++) {
        if (!isalnum((unsigned char)text[i]) &&
            (i == 0 || strchr(" ._-/=<>!()", text[i]) == NULL)) {
            return false;
        }
    }
    return size > 0 && text[size - 1] != ' ' && strcasecmp(text, "true") != 0 &&
           strcasecmp(text, "false") != 0 && strcmp(text, "null") != 0;
}

/* In double quotes, with escapes for what a terminal or YAML would interpret. */
static void write_quoted(FILE *out, const char *text)
{
    (void)fputc('"', out);
    for (const unsigned char *c = (const unsigned char *)text; *c != '\0'; c++) {
        if (*c == '"' || *c == '\\' || *c == '\n') {
            (void)fprintf(out, "\\%c", *c == '\n' ? 'n' : *c);
        } else if (*c < 0x20 || *c == 0x7f) {
            (void)fprintf(out, "\\x%02x", *c);
        } else if (c[0] == 0xc2 && c[1] < 0xa0) {
            (void)fprintf(out, "\\x%02x", *++c);
        } else if ((c[0] == 0xe2 && c[1] == 0x80 && (c[2] | 1) == 0xa9) ||
                   (c[0] == 0xef && c[1] == 0xbf && c[2] >= 0xbe)) {
            /* Line and paragraph separators; U+FFFE and U+FFFF. */
            (void)fprintf(out, "\\u%04x",
                          (c[0] & 0xfU) << 12 | (c[1] & 0x3fU) << 6 | (c[2] & 0x3fU));
            c += 2;
        } else {
            (void)fputc(*c, out);
        }
    }
    (void)fputc('"', out);
}

/* "86400s" as "1d". */
static bool write_duration(FILE *out, const char *text)
{
    static const struct {
        long long seconds;
        char name;
    } units[] = {{86400, 'd'}, {3600, 'h'}, {60, 'm'}};
    char *rest;
    long long seconds = strtoll(text, &rest, 10);
    if (seconds >= 0 && seconds < INT32_MAX && rest[0] == '.' &&
        strspn(rest + 1, "0123456789") == 3) {
        (void)fprintf(out, "%lldms", seconds * 1000 + strtoll(rest + 1, NULL, 10));
        return true;
    }
    for (size_t i = 0; i < sizeof units / sizeof units[0]; i++) {
        if (seconds > 0 && strcmp(rest, "s") == 0 && seconds % units[i].seconds == 0) {
            (void)fprintf(out, "%lld%c", seconds / units[i].seconds, units[i].name);
            return true;
        }
    }
    return false;
}

static void write_scalar(FILE *out, const char *key, const json_t *value)
{
    const char *text = json_string_value(value);
    if (json_is_real(value)) {
        char digits[32];
        (void)snprintf(digits, sizeof digits, "%.15g", json_real_value(value));
        bool exact = strtod(digits, NULL) == json_real_value(value);
        (void)fprintf(out, "%.*g", exact ? 15 : 17, json_real_value(value));
    } else if (text == NULL) {
        (void)json_dumpf(value, out, JSON_ENCODE_ANY);
    } else if (!text_is_plain(text)) {
        write_quoted(out, text);
    } else if (!manifest_is_duration(key) || !write_duration(out, text)) {
        (void)fputs(text, out);
    }
}

static void write_scalars(FILE *out, const char *key, const json_t *array)
{
    (void)fputc('[', out);
    for (size_t i = 0; i < json_array_size(array); i++) {
        (void)fputs(i > 0 ? ", " : "", out);
        write_scalar(out, key, json_array_get(array, i));
    }
    (void)fputc(']', out);
}

/* The first member of an `element` of a list gets the dash. */
/* NOLINTNEXTLINE(misc-no-recursion): bounded by the depth of the message */
static void write_members(const struct writer *writer, json_t *object, int indent,
                          bool element)
{
    FILE *out = writer->out;
    const char *key;
    json_t *value;
    if (element && json_object_size(object) == 0) {
        (void)fprintf(out, "%s%*s\n", writer->prefix, indent + 2, "- {}");
    }
    json_object_foreach(object, key, value)
    {
        bool list = json_is_object(json_array_get(value, 0));
        (void)fprintf(out, "%s%*s", writer->prefix, indent, element ? "- " : "");
        element = false;
        if (strspn(key, "abcdefghijklmnopqrstuvwxyz_") == strlen(key) ||
            text_is_plain(key)) {
            (void)fputs(key, out);
        } else {
            write_quoted(out, key);
        }
        (void)fputs(list || json_object_size(value) > 0 ? ":\n" : ": ", out);
        if (list) {
            for (size_t i = 0; i < json_array_size(value); i++) {
                write_members(writer, json_array_get(value, i), indent + 4, true);
            }
        } else if (json_object_size(value) > 0) {
            write_members(writer, value, indent + 2, false);
        } else {
            (json_is_array(value) ? write_scalars : write_scalar)(out, key, value);
            (void)fputc('\n', out);
        }
    }
}

void manifest_write(FILE *out, const char *prefix, json_t *object)
{
    write_members(&(struct writer){out, prefix}, object, 0, false);
}
