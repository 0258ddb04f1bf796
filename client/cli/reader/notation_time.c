/* SPDX-License-Identifier: Apache-2.0 */
#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#include "client/cli/core/text.h"
#include "client/cli/reader/notation.h"
#include "shard/base/calendar.h"

enum {
    TIME_ORDERS = NOTATION_DAY_FIRST | NOTATION_MONTH_FIRST,
    TIME_MONTHS = 12,
    TIME_MINUTE_MS = 60 * 1000,
};

/* A number or a month's name. */
struct time_part {
    int value;
    unsigned digits; /* 0: a month's name */
};

struct time_parts {
    int year, month, day, hour, minute, second, ms;
    bool zoned;
    int offset_minutes;
};

static bool time_skip(const char **text, const char *word)
{
    size_t size = strlen(word);
    bool found = strncasecmp(*text, word, size) == 0;
    *text += found ? size : 0;
    return found;
}

/* Up to `most` digits; how many. */
static unsigned time_digits(const char **text, unsigned most, int *out)
{
    unsigned count = 0;
    for (*out = 0; count < most && isdigit((unsigned char)**text); count++) {
        *out = *out * 10 + (*(*text)++ - '0');
    }
    return count;
}

static bool time_part(const char **text, struct time_part *out)
{
    static const char *const months[TIME_MONTHS] = {
        "january", "february", "march",     "april",   "may",      "june",
        "july",    "august",   "september", "october", "november", "december"};
    out->digits = time_digits(text, 4, &out->value);
    for (int i = 0; out->digits == 0 && i < TIME_MONTHS; i++) {
        char brief[4];
        snprintf(brief, sizeof brief, "%.3s", months[i]);
        if (time_skip(text, months[i]) || time_skip(text, brief)) {
            out->value = i + 1;
            return true;
        }
    }
    return out->digits > 0;
}

/* NOTATION_DAY_FIRST or NOTATION_MONTH_FIRST for two numbers before a year; 0: not known. */
static unsigned time_order(struct notation *notation, int first, int second,
                           char separator)
{
    unsigned seen = notation->seen & TIME_ORDERS;
    if (notation->stated & TIME_ORDERS) {
        return notation->stated & TIME_ORDERS;
    }
    if (separator == '.' || first == second) {
        return NOTATION_DAY_FIRST;
    }
    if (first > TIME_MONTHS || second > TIME_MONTHS) {
        unsigned order = first > TIME_MONTHS ? NOTATION_DAY_FIRST : NOTATION_MONTH_FIRST;
        notation->noticed |= first > TIME_MONTHS && second > TIME_MONTHS ? 0 : order;
        return order;
    }
    notation->doubted = true;
    return seen != TIME_ORDERS ? seen : 0;
}

static enum notation_result time_date(struct notation *notation, const char **text,
                                      struct time_parts *out)
{
    struct time_part parts[3];
    char separator = 0;
    unsigned order;
    if (strspn(*text, "0123456789") == 8) {
        time_digits(text, 4, &out->year);
        time_digits(text, 2, &out->month);
        time_digits(text, 2, &out->day);
        return out->year < 2100 ? NOTATION_OK : NOTATION_INVALID;
    }
    for (unsigned i = 0; i < 3; i++) {
        size_t gap = i > 0 ? strspn(*text, "-/., ") : 0;
        if (i == 1) {
            separator = **text;
        }
        *text += gap;
        if ((i > 0 && gap == 0) || !time_part(text, &parts[i])) {
            return NOTATION_INVALID;
        }
    }
    if (parts[0].digits == 4) {
        *out = (struct time_parts){
            .year = parts[0].value, .month = parts[1].value, .day = parts[2].value};
        return NOTATION_OK;
    }
    if (parts[2].digits != 2 && parts[2].digits != 4) {
        return NOTATION_INVALID;
    }
    if (parts[0].digits == 0 || parts[1].digits == 0) {
        order = parts[0].digits == 0 ? NOTATION_MONTH_FIRST : NOTATION_DAY_FIRST;
    } else if (parts[2].digits == 2 && separator == '-') {
        return NOTATION_INVALID; /* 25-03-14: the year may be at either end */
    } else {
        order = time_order(notation, parts[0].value, parts[1].value, separator);
    }
    out->year = parts[2].value + (parts[2].digits == 4  ? 0
                                  : parts[2].value < 70 ? 2000
                                                        : 1900);
    out->day = parts[order == NOTATION_DAY_FIRST ? 0 : 1].value;
    out->month = parts[order == NOTATION_DAY_FIRST ? 1 : 0].value;
    return order != 0 ? NOTATION_OK : NOTATION_AMBIGUOUS;
}

static void time_fraction(const char **text, int *out_ms)
{
    for (unsigned digits = time_digits(text, 3, out_ms); digits < 3; digits++) {
        *out_ms *= 10;
    }
    *text += strspn(*text, "0123456789");
}

static bool time_clock(const char **text, struct time_parts *out)
{
    bool afternoon;
    if (time_digits(text, 2, &out->hour) == 0 || !time_skip(text, ":") ||
        time_digits(text, 2, &out->minute) != 2 ||
        (time_skip(text, ":") && time_digits(text, 2, &out->second) != 2)) {
        return false;
    }
    if (time_skip(text, ".") || time_skip(text, ",")) {
        time_fraction(text, &out->ms);
    }
    (void)(time_skip(text, " ") || time_skip(text, "\u202f"));
    afternoon = time_skip(text, "PM");
    if (afternoon || time_skip(text, "AM")) {
        if (out->hour < 1 || out->hour > 12) {
            return false;
        }
        out->hour = out->hour % 12 + (afternoon ? 12 : 0);
        (void)time_skip(text, " ");
    }
    return true;
}

/* "Z", "UTC", "+02:00", "-0500", "GMT+1", or Go's "+0100 CET". */
static bool time_zone(const char **text, struct time_parts *out)
{
    int sign, hours = 0, minutes = 0;
    out->zoned = time_skip(text, "Z") || time_skip(text, "UTC") || time_skip(text, "GMT");
    sign = time_skip(text, "+") ? 1 : time_skip(text, "-") ? -1 : 0;
    if (sign == 0) {
        return true;
    }
    if (time_digits(text, 2, &hours) == 0) {
        return false;
    }
    (void)time_skip(text, ":");
    if (time_digits(text, 2, &minutes) == 1) {
        return false;
    }
    if (time_skip(text, " ")) {
        *text += strspn(*text, "ABCDEFGHIJKLMNOPQRSTUVWXYZ");
    }
    out->zoned = true;
    out->offset_minutes = sign * (hours * 60 + minutes);
    return hours <= 23 && minutes <= 59;
}

/* Nine digits or more, so that a spreadsheet's day number is not taken for 1970. */
static bool time_unix(const char *text, int64_t *out_ms)
{
    size_t digits = strspn(text, "0123456789");
    bool seconds = digits == 9 || digits == 10;
    int64_t value = 0;
    int ms = 0;
    if (!seconds && digits != 12 && digits != 13 && digits != 16) {
        return false;
    }
    for (size_t i = 0; i < digits; i++) {
        value = value * 10 + (*text++ - '0');
    }
    if (time_skip(&text, ".")) {
        time_fraction(&text, &ms);
    }
    *out_ms = seconds ? value * 1000 + ms : digits == 16 ? value / 1000 : value;
    /* Twelve digits that begin with 19 or 20 are a date with a time, not milliseconds. */
    return *text == '\0' && (digits != 12 || value >= 300000000000);
}

static bool time_join(const struct notation *notation, const struct time_parts *parts,
                      int64_t *out_ms)
{
    const struct calendar_time time = {parts->year, parts->month,  parts->day,
                                       parts->hour, parts->minute, parts->second};
    int64_t seconds;
    if (!calendar_seconds(&time, &seconds) || seconds < 0) {
        return false;
    }
    *out_ms = seconds * 1000;
    if (!parts->zoned && notation->local_time) {
        struct tm local = {.tm_year = parts->year - 1900,
                           .tm_mon = parts->month - 1,
                           .tm_mday = parts->day,
                           .tm_hour = parts->hour,
                           .tm_min = parts->minute,
                           .tm_sec = parts->second,
                           .tm_isdst = -1};
        *out_ms = (int64_t)mktime(&local) * 1000;
    }
    *out_ms += parts->ms - (int64_t)parts->offset_minutes * TIME_MINUTE_MS;
    return *out_ms >= 0;
}

bool notation_is_date(struct notation *notation, const char *text)
{
    struct time_parts parts = {0};
    return time_date(notation, &text, &parts) != NOTATION_INVALID && *text == '\0';
}

enum notation_result notation_time(struct notation *notation, const char *text,
                                   int64_t *out_time_ms)
{
    struct time_parts parts = {0};
    enum notation_result result;
    if ((!notation->local_time && text_time_ms(text, out_time_ms)) ||
        time_unix(text, out_time_ms)) {
        return NOTATION_OK;
    }
    if (isalpha((unsigned char)text[0]) && strcspn(text, ",") == 3 && text[3] == ',') {
        text += 4 + strspn(text + 4, " "); /* the weekday of RFC 5322 */
    }
    result = time_date(notation, &text, &parts);
    if (result == NOTATION_INVALID) {
        return result;
    }
    if (*text != '\0') {
        text += strspn(text, "Tt, ");
        if (!time_clock(&text, &parts) || !time_zone(&text, &parts) || *text != '\0') {
            return NOTATION_INVALID;
        }
    }
    return time_join(notation, &parts, out_time_ms) ? result : NOTATION_INVALID;
}

bool notation_month_end(const struct notation *notation, const char *text,
                        int64_t *out_time_ms)
{
    struct time_part first;
    struct time_part second;
    if (!time_part(&text, &first) || strspn(text, "-/. ") == 0) {
        return false;
    }
    text += strspn(text, "-/. ");
    if (!time_part(&text, &second) || *text != '\0' ||
        (first.digits == 4) == (second.digits == 4)) {
        return false;
    }
    int year = first.digits == 4 ? first.value : second.value;
    int month = first.digits == 4 ? second.value : first.value;
    const struct time_parts next = {
        .year = year + month / TIME_MONTHS, .month = month % TIME_MONTHS + 1, .day = 1};
    return month >= 1 && month <= TIME_MONTHS && time_join(notation, &next, out_time_ms);
}
