/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/formats/workbook_number.h"

#include <ctype.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>

enum {
    WORKBOOK_DAY_MS = 24 * 60 * 60 * 1000,
    WORKBOOK_DAYS_MAX = 2950000, /* the year 9976 */
    WORKBOOK_EPOCH_DAYS = 25569, /* 1970-01-01 */
    WORKBOOK_1904_DAYS = 1462,
};

const char *workbook_builtin_format(unsigned long id)
{
    if ((id >= 14 && id <= 22) || (id >= 27 && id <= 36) || (id >= 45 && id <= 47) ||
        (id >= 50 && id <= 58) || (id >= 71 && id <= 81)) {
        return "yyyy-mm-dd";
    }
    return id == 9 || id == 10 ? "0%" : "";
}

/* Whether the format's first section has one of these, outside of literals and brackets. */
static bool workbook_format_has(const char *format, const char *characters)
{
    for (const char *at = format; *at != '\0' && *at != ';'; at++) {
        if (*at == '"' || *at == '[') {
            at = strchr(at + 1, *at == '"' ? '"' : ']');
        } else if (strchr("\\_*", *at) != NULL) {
            at = at[1] != '\0' ? at + 1 : NULL;
        } else if (strchr(characters, tolower((unsigned char)*at)) != NULL) {
            return true;
        }
        if (at == NULL) {
            break;
        }
    }
    return false;
}

static void workbook_time(double days, bool from_1904, char out[WORKBOOK_NUMBER_BYTES])
{
    int64_t ms = (int64_t)(days * WORKBOOK_DAY_MS + 0.5);
    time_t seconds = (time_t)(ms / 1000 + (int64_t)((from_1904 ? WORKBOOK_1904_DAYS : 0) -
                                                    WORKBOOK_EPOCH_DAYS) *
                                              (WORKBOOK_DAY_MS / 1000));
    struct tm parts;
    size_t size;
    gmtime_r(&seconds, &parts);
    size = days < 1 ? strftime(out, WORKBOOK_NUMBER_BYTES, "%H:%M:%S", &parts)
           : ms % WORKBOOK_DAY_MS == 0
               ? strftime(out, WORKBOOK_NUMBER_BYTES, "%Y-%m-%d", &parts)
               : strftime(out, WORKBOOK_NUMBER_BYTES, "%Y-%m-%d %H:%M:%S", &parts);
    if (ms % 1000 != 0) {
        snprintf(out + size, WORKBOOK_NUMBER_BYTES - size, ".%03d", (int)(ms % 1000));
    }
}

/* The digit positions of a pattern. XML cannot contain these characters. */
enum {
    WORKBOOK_PADDED_DIGIT = 1,
    WORKBOOK_OPTIONAL_DIGIT = 2,
};

/* Reduces a format's first section to literals and digit positions. Returns their number, or 0 for the
 * format of an amount. */
static size_t workbook_pattern(const char *format, char *out)
{
    size_t size = 0;
    bool quoted = false;
    for (const char *at = format; *at != '\0' && (quoted || *at != ';'); at++) {
        if (*at == '"') {
            quoted = !quoted;
        } else if (quoted || (*at == '\\' && at[1] != '\0')) {
            at += !quoted;
            out[size++] = *at;
        } else if (strchr("_*", *at) != NULL && at[1] != '\0') {
            at++;
        } else if (*at == '[' && strchr(at, ']') != NULL &&
                   strchr("<>=", at[1]) == NULL) {
            at = strchr(at, ']');
        } else if (strncasecmp(at, "General", strlen("General")) == 0) {
            out[size++] = WORKBOOK_PADDED_DIGIT;
            at += strlen("General") - 1;
        } else if (strchr(".,%[+", *at) != NULL) {
            return 0;
        } else if (strchr("0#?@", *at) != NULL) {
            out[size++] = *at == '0' ? WORKBOOK_PADDED_DIGIT : WORKBOOK_OPTIONAL_DIGIT;
        } else {
            out[size++] = *at;
        }
    }
    return size;
}

bool workbook_label(const char *value, bool numeric, const char *format,
                    char out[WORKBOOK_LABEL_BYTES])
{
    char pattern[WORKBOOK_LABEL_BYTES];
    size_t left = strlen(value);
    if (strlen(format) + left >= sizeof pattern ||
        (numeric ? strspn(value, "0123456789") != left
                 : !workbook_format_has(format, "@"))) {
        return false;
    }
    size_t size = workbook_pattern(format, pattern);
    size_t first = 0;
    while (first < size && (uint8_t)pattern[first] > WORKBOOK_OPTIONAL_DIGIT) {
        first++;
    }
    /* Positions are filled from the right, and the first one takes all that is left. */
    char *to = out + WORKBOOK_LABEL_BYTES - 1;
    *to = '\0';
    for (size_t i = size; i-- > 0;) {
        if ((uint8_t)pattern[i] > WORKBOOK_OPTIONAL_DIGIT) {
            *--to = pattern[i];
        } else if (left > 0) {
            size_t taken = i == first ? left : 1;
            left -= taken;
            to = memcpy(to - taken, value + left, taken);
        } else if (pattern[i] == WORKBOOK_PADDED_DIGIT) {
            *--to = '0';
        }
    }
    memmove(out, to, strlen(to) + 1);
    return first < size;
}

/* A format of zeros and dashes, as of 00042 or 012-345, makes a code in any column. */
static bool workbook_code(const char *format, char text[WORKBOOK_NUMBER_BYTES])
{
    char code[WORKBOOK_LABEL_BYTES];
    if (format[strspn(format, "0-\\")] != '\0' ||
        strchr(format, '0') == strrchr(format, '0') ||
        !workbook_label(text, true, format, code) ||
        strlen(code) >= WORKBOOK_NUMBER_BYTES) {
        return false;
    }
    memcpy(text, code, strlen(code) + 1);
    return true;
}

bool workbook_number(const char *value, const char *format, bool from_1904,
                     char out[WORKBOOK_NUMBER_BYTES])
{
    char *end = NULL;
    double number = strtod(value, &end);
    if (end == value || *end != '\0') {
        snprintf(out, WORKBOOK_NUMBER_BYTES, "%s", value);
        return false;
    }
    if (number >= 0 && number < WORKBOOK_DAYS_MAX &&
        workbook_format_has(format, "ymdhs") && !workbook_format_has(format, "#?")) {
        workbook_time(number, from_1904, out);
        return false;
    }
    if (workbook_format_has(format, "%")) {
        snprintf(out, WORKBOOK_NUMBER_BYTES, "%.15g%%", number * 100);
        return false;
    }
    if (value[strspn(value, "0123456789")] == '\0') {
        snprintf(out, WORKBOOK_NUMBER_BYTES, "%s", value);
    } else {
        /* A spreadsheet has 15 digits; further ones are the noise of a double. */
        snprintf(out, WORKBOOK_NUMBER_BYTES, "%.15G", number);
    }
    return !workbook_code(format, out);
}
