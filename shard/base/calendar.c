/* SPDX-License-Identifier: Apache-2.0 */
/* The conversions are from Hinnant, "chrono-compatible low-level date algorithms". Their years
 * begin in March, so that the leap day is last. */
#include "shard/base/calendar.h"

#include <string.h>

enum {
    DAY_S = 86400,
    ERA_DAYS = 146097,   /* 400 years */
    EPOCH_DAYS = 719468, /* from 0000-03-01 to 1970-01-01 */
    NANO_DIGITS = 9,
};

int64_t calendar_month_start(int64_t year, int64_t month)
{
    year += 400 -
            (month <= 2); /* one era later, so that no division has a negative operand */
    month += month <= 2 ? 9 : -3;
    return 365 * year + year / 4 - year / 100 + year / 400 + (153 * month + 2) / 5 -
           EPOCH_DAYS - ERA_DAYS;
}

static bool within(int value, int least, int most)
{
    return value >= least && value <= most;
}

bool calendar_seconds(const struct calendar_time *time, int64_t *out_seconds)
{
    int64_t day = calendar_month_start(time->year, time->month) + time->day - 1;
    if (!within(time->year, 0, 9999) || !within(time->month, 1, 12) || time->day < 1 ||
        day >= calendar_month_start(time->year, time->month + 1) ||
        !within(time->hour, 0, 23) || !within(time->minute, 0, 59) ||
        !within(time->second, 0, 59)) {
        return false;
    }
    *out_seconds = ((day * 24 + time->hour) * 60 + time->minute) * 60 + time->second;
    return true;
}

/* --- Parsing -------------------------------------------------------------------------- */

/* Consumes one character if it is among `choices`. */
static bool take_one_of(const char **text, const char *choices)
{
    bool found = **text != '\0' && strchr(choices, **text) != NULL;
    *text += found;
    return found;
}

/* Consumes exactly `digits` digits. */
static bool take_number(const char **text, int digits, int *out_number)
{
    for (*out_number = 0; digits > 0 && within(**text, '0', '9'); digits--) {
        *out_number = *out_number * 10 + (*(*text)++ - '0');
    }
    return digits == 0;
}

static bool take_clock(const char **text, bool typed, struct calendar_time *time,
                       int32_t *nanos)
{
    if (!take_one_of(text, typed ? "T " : "Tt") || !take_number(text, 2, &time->hour) ||
        !take_one_of(text, ":") || !take_number(text, 2, &time->minute) ||
        !(take_one_of(text, ":") ? take_number(text, 2, &time->second) : typed)) {
        return false;
    }
    if (!take_one_of(text, ".")) {
        return true;
    }
    size_t digits = strspn(*text, "0123456789");
    for (size_t i = 0; i < NANO_DIGITS; i++) {
        *nanos = *nanos * 10 + (i < digits ? (*text)[i] - '0' : 0);
    }
    *text += digits;
    return digits > 0 && (typed || digits <= NANO_DIGITS);
}

static bool take_zone(const char **text, bool typed, int *offset_s)
{
    int sign = **text == '-' ? -1 : 1, hours = 0, minutes = 0;
    bool valid = take_one_of(text, typed ? "Z" : "Zz") || typed ||
                 (take_one_of(text, "+-") && take_number(text, 2, &hours) &&
                  take_one_of(text, ":") && take_number(text, 2, &minutes));
    *offset_s = sign * (hours * 3600 + minutes * 60);
    return valid && hours <= 23 && minutes <= 59;
}

bool calendar_parse(const char *text, enum calendar_syntax syntax, int64_t *out_seconds,
                    int32_t *out_nanos)
{
    bool typed = syntax == CALENDAR_TYPED;
    struct calendar_time time = {0};
    int32_t nanos = 0;
    int offset_s = 0;
    if (!(take_number(&text, 4, &time.year) && take_one_of(&text, "-") &&
          take_number(&text, 2, &time.month) && take_one_of(&text, "-") &&
          take_number(&text, 2, &time.day) &&
          ((typed && *text == '\0') || (take_clock(&text, typed, &time, &nanos) &&
                                        take_zone(&text, typed, &offset_s))) &&
          *text == '\0' && calendar_seconds(&time, out_seconds))) {
        return false;
    }
    *out_seconds -= offset_s;
    *out_nanos = nanos;
    return true;
}

/* --- Formatting ----------------------------------------------------------------------- */

static char *put_number(char *out, int digits, int64_t number, char after)
{
    for (int i = digits - 1; i >= 0; i--, number /= 10) {
        out[i] = (char)('0' + number % 10);
    }
    out[digits] = after;
    return out + digits + 1;
}

bool calendar_format(int64_t seconds, char out[CALENDAR_TEXT_BYTES])
{
    if (seconds < calendar_month_start(1, 1) * DAY_S ||
        seconds >= calendar_month_start(10000, 1) * DAY_S) {
        return false;
    }
    seconds += (int64_t)EPOCH_DAYS * DAY_S;
    int64_t era = seconds / DAY_S / ERA_DAYS, day = seconds / DAY_S % ERA_DAYS;
    int64_t year = (day - day / 1460 + day / 36524 - day / 146096) / 365;
    day -= 365 * year + year / 4 - year / 100;
    int64_t month = (5 * day + 2) / 153;
    out = put_number(out, 4, era * 400 + year + (month >= 10), '-');
    out = put_number(out, 2, month + (month < 10 ? 3 : -9), '-');
    out = put_number(out, 2, day - (153 * month + 2) / 5 + 1, 'T');
    out = put_number(out, 2, seconds / 3600 % 24, ':');
    out = put_number(out, 2, seconds / 60 % 60, ':');
    put_number(out, 2, seconds % 60, '\0');
    return true;
}
