/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The shop's local days. A calendar is the list of a time zone's offsets from UTC, as bytes that
 * travel with a query, so a shard needs no tz database. No bytes are UTC, and any bytes are safe.
 */
#ifndef SOUK_SHARD_INSIGHT_CALENDAR_H
#define SOUK_SHARD_INSIGHT_CALENDAR_H

#include <stdbool.h>

#include "shard/base/buffer.h"

#define CALENDAR_DAY_MS INT64_C(86400000)

/* The offset from this minute of Unix time on. Minutes must ascend. */
void calendar_append(struct buffer *calendar, uint32_t from_minute,
                     int32_t offset_minutes);

/* The local date at a Unix time, in days since 1970-01-01. */
int64_t calendar_day(struct slice calendar, int64_t time_ms);
/* A later time before which the date does not change. */
int64_t calendar_day_holds_ms(struct slice calendar, int64_t time_ms);

struct calendar_date {
    int32_t year; /* 0: not given */
    int32_t month;
    int32_t day;
};

/* Reads 1990-04-23, which a time may follow, or 04-23 or --04-23. */
bool calendar_date_read(struct slice text, struct calendar_date *out_date);
/* In days since 1970-01-01. In a common year, 29 February is 1 March. */
int64_t calendar_date_day(struct calendar_date date);
/* The year of the date's last anniversary on or before a day. */
int32_t calendar_anniversary_year(struct calendar_date date, int64_t day);

#endif
