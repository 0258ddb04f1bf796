/* SPDX-License-Identifier: Apache-2.0 */
/* Dates and times of the Gregorian calendar in UTC, and their text. Pure. */
#ifndef SOUK_SHARD_BASE_CALENDAR_H
#define SOUK_SHARD_BASE_CALENDAR_H

#include <stdbool.h>
#include <stdint.h>

enum {
    CALENDAR_TEXT_BYTES = sizeof "2010-12-01T08:26:00",
};

struct calendar_time {
    int year, month, day, hour, minute, second;
};

enum calendar_syntax {
    /* "2010-12-01T08:26:00.5+01:00", with seconds, a zone and at most nine decimals. */
    CALENDAR_RFC_3339,
    /* UTC as people type it: "2010-12-01", "2010-12-01 08:26", "2010-12-01T08:26:00.5Z". */
    CALENDAR_TYPED,
};

/* Days from 1970 to the first of a month of year 0 or later. Month 13 is the next January. */
int64_t calendar_month_start(int64_t year, int64_t month);
/* Converts to seconds since 1970. Returns false unless the time exists, in years 0 to 9999. */
bool calendar_seconds(const struct calendar_time *time, int64_t *out_seconds);
bool calendar_parse(const char *text, enum calendar_syntax syntax, int64_t *out_seconds,
                    int32_t *out_nanos);
/* Writes "2010-12-01T08:26:00". Returns false outside the years 1 to 9999. */
bool calendar_format(int64_t seconds, char out[CALENDAR_TEXT_BYTES]);

#endif
