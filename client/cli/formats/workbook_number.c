/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/formats/workbook_number.h"

#include <ctype.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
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

/* A code such as 00042 or 012-345, by a format of zeros and dashes; false for any other. */
static bool workbook_code(const char *format, char text[WORKBOOK_NUMBER_BYTES])
{
    char code[WORKBOOK_NUMBER_BYTES];
    size_t size = 0, zeros = 0, digits = strlen(text);
    if (format[strspn(format, "0-\\")] != '\0' || strlen(format) >= sizeof code ||
        strspn(text, "0123456789") != digits) {
        return false;
    }
    for (const char *at = format; *at != '\0'; at++) {
        zeros += *at == '0';
        code[size] = *at;
        size += *at != '\\';
    }
    code[size] = '\0';
    if (zeros < digits || zeros < 2) {
        return false;
    }
    while (digits > 0) {
        size--;
        code[size] = (char)(code[size] == '0' ? text[--digits] : '-');
    }
    memcpy(text, code, sizeof code);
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
