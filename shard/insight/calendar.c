/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/insight/calendar.h"

#include <string.h>

#include "shard/base/encode.h"
#include "shard/base/sorted.h"

enum {
    RECORD_BYTES = 8, /* the first minute and the offset */
    MINUTE_MS = 60 * 1000,
    LEAP_YEAR = 2000,
};

void calendar_append(struct buffer *calendar, uint32_t from_minute,
                     int32_t offset_minutes)
{
    encode_le32(calendar, from_minute);
    encode_le32(calendar, (uint32_t)offset_minutes);
}

static int64_t record_from_ms(struct slice calendar, size_t index)
{
    return index < calendar.size / RECORD_BYTES
               ? (int64_t)load_le32(calendar.data + index * RECORD_BYTES) * MINUTE_MS
               : INT64_MAX;
}

struct period {
    int64_t offset_ms;
    int64_t end_ms;
};

static struct period calendar_period(struct slice calendar, int64_t time_ms)
{
    size_t low = LOWER_BOUND(i, calendar.size / RECORD_BYTES,
                             record_from_ms(calendar, i) <= time_ms);
    int64_t minutes =
        low > 0
            ? (int32_t)load_le32(calendar.data + low * RECORD_BYTES - sizeof(uint32_t))
            : 0;
    return (struct period){minutes * MINUTE_MS, record_from_ms(calendar, low)};
}

int64_t calendar_day(struct slice calendar, int64_t time_ms)
{
    int64_t local_ms = time_ms + calendar_period(calendar, time_ms).offset_ms;
    return local_ms / CALENDAR_DAY_MS - (local_ms % CALENDAR_DAY_MS < 0);
}

int64_t calendar_day_holds_ms(struct slice calendar, int64_t time_ms)
{
    const struct period period = calendar_period(calendar, time_ms);
    int64_t midnight_ms =
        (calendar_day(calendar, time_ms) + 1) * CALENDAR_DAY_MS - period.offset_ms;
    return midnight_ms < period.end_ms ? midnight_ms : period.end_ms;
}

/* Howard Hinnant's days_from_civil, for years from 1 on. */
int64_t calendar_date_day(struct calendar_date date)
{
    int64_t year = date.year - (date.month <= 2);
    int64_t day_of_year = (153 * ((date.month + 9) % 12) + 2) / 5 + date.day - 1;
    return year * 365 + year / 4 - year / 100 + year / 400 + day_of_year - 719468;
}

int32_t calendar_anniversary_year(struct calendar_date date, int64_t day)
{
    date.year = (int32_t)(1971 + day / 365);
    while (calendar_date_day(date) > day) {
        date.year--;
    }
    return date.year;
}

/* In the pattern, y, m and d stand for digits. */
static bool date_read_as(struct slice text, const char *pattern,
                         struct calendar_date *date)
{
    size_t size = strlen(pattern);
    *date = (struct calendar_date){0};
    if (text.size < size ||
        (text.size > size && text.data[size] != 'T' && text.data[size] != ' ')) {
        return false;
    }
    for (size_t i = 0; i < size; i++) {
        uint8_t byte = text.data[i];
        int32_t *part = pattern[i] == 'y'   ? &date->year
                        : pattern[i] == 'm' ? &date->month
                                            : &date->day;
        if (pattern[i] == '-' ? byte != '-' : byte < '0' || byte > '9') {
            return false;
        }
        *part = pattern[i] == '-' ? *part : *part * 10 + (byte - '0');
    }
    return true;
}

bool calendar_date_read(struct slice text, struct calendar_date *out_date)
{
    struct calendar_date date;
    if ((!date_read_as(text, "yyyy-mm-dd", &date) &&
         !date_read_as(text, "mm-dd", &date) && !date_read_as(text, "--mm-dd", &date)) ||
        date.month < 1 || date.month > 12 || date.day < 1) {
        return false;
    }
    int32_t year = date.year != 0 ? date.year : LEAP_YEAR;
    const struct calendar_date next_month = {year + date.month / 12, date.month % 12 + 1,
                                             1};
    *out_date = date;
    return calendar_date_day((struct calendar_date){year, date.month, date.day}) <
           calendar_date_day(next_month);
}
