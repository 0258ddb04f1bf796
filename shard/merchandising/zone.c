/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/merchandising/zone.h"

#include "shard/insight/calendar.h"

#include <ctype.h>
#include <string.h>

#include "shard/base/calendar.h"
#include "shard/base/encode.h"

enum {
    HOUR_S = 3600,
    DAY_S = 24 * HOUR_S,
    HEADER_BYTES = 44,
    HEADER_COUNTS_AT = 20,
    TYPE_BYTES = 6,
    /* The footer's rule is expanded into transitions up to this year. */
    YEAR_LAST = 2200,
    YEAR_FIRST = 1970,
};

struct transition {
    int64_t time_s;
    int32_t offset_s;
};

struct zone {
    struct transition *transitions; /* ascending; the first is at the beginning of time */
    uint32_t count;
};

struct header {
    uint32_t transitions;
    uint32_t types;
    uint64_t block_bytes; /* with the header */
};

/* "Mm.w.d/time": weekday d of week w (5: the last) of month m, in the local time before it. */
struct change {
    int32_t month, week, weekday, time_s;
};

static uint32_t load_be32(const uint8_t *bytes)
{
    return (uint32_t)bytes[0] << 24 | (uint32_t)bytes[1] << 16 | (uint32_t)bytes[2] << 8 |
           bytes[3];
}

static bool header_read(struct slice file, uint64_t time_bytes, struct header *out)
{
    enum {
        UT,
        STANDARD,
        LEAPS,
        TRANSITIONS,
        TYPES,
        NAME_BYTES,
        COUNTS
    };
    uint64_t counts[COUNTS];
    if (file.size < HEADER_BYTES || memcmp(file.data, "TZif", 4) != 0) {
        return false;
    }
    for (size_t i = 0; i < COUNTS; i++) {
        counts[i] = load_be32(file.data + HEADER_COUNTS_AT + 4 * i);
    }
    *out = (struct header){
        .transitions = (uint32_t)counts[TRANSITIONS],
        .types = (uint32_t)counts[TYPES],
        .block_bytes = HEADER_BYTES + counts[TRANSITIONS] * (time_bytes + 1) +
                       counts[TYPES] * TYPE_BYTES + counts[NAME_BYTES] +
                       counts[LEAPS] * (time_bytes + 4) + counts[STANDARD] + counts[UT]};
    return out->types > 0 && out->block_bytes <= file.size;
}

static void zone_add(struct zone *zone, int64_t time_s, int32_t offset_s)
{
    if (zone->count == 0 || time_s > zone->transitions[zone->count - 1].time_s) {
        zone->transitions[zone->count++] = (struct transition){time_s, offset_s};
    }
}

static bool footer_skip(const char **text, char expected)
{
    bool found = **text == expected;
    *text += found;
    return found;
}

static void footer_skip_name(const char **text)
{
    if (**text == '<') {
        *text += strcspn(*text, ">");
        (void)footer_skip(text, '>');
    } else {
        while (isalpha((unsigned char)**text)) {
            (*text)++;
        }
    }
}

static int32_t footer_number(const char **text)
{
    int32_t number = 0;
    for (unsigned i = 0; i < 3 && isdigit((unsigned char)**text); i++) {
        number = number * 10 + *(*text)++ - '0';
    }
    return number;
}

/* [+-]hh[:mm[:ss]] */
static int32_t footer_time_s(const char **text)
{
    int32_t sign = !footer_skip(text, '+') && footer_skip(text, '-') ? -1 : 1;
    int32_t seconds = footer_number(text) * HOUR_S;
    seconds += footer_skip(text, ':') ? footer_number(text) * 60 : 0;
    seconds += footer_skip(text, ':') ? footer_number(text) : 0;
    return sign * seconds;
}

static bool footer_change(const char **text, struct change *out)
{
    if (!footer_skip(text, ',') || !footer_skip(text, 'M')) {
        return false;
    }
    out->month = footer_number(text);
    out->week = footer_skip(text, '.') ? footer_number(text) : 0;
    out->weekday = footer_skip(text, '.') ? footer_number(text) : 0;
    out->time_s = footer_skip(text, '/') ? footer_time_s(text) : 2 * HOUR_S;
    return out->month >= 1 && out->month <= 12 && out->week >= 1 && out->week <= 5 &&
           out->weekday <= 6;
}

static int64_t change_local_s(const struct change *change, int64_t year)
{
    int64_t first = calendar_month_start(year, change->month);
    int64_t first_weekday = (first + 4) % 7; /* 0 is Sunday */
    int64_t day = first + (change->weekday + 7 - first_weekday) % 7 +
                  7 * (int64_t)(change->week - 1);
    day -= day >= calendar_month_start(year, change->month + 1) ? 7 : 0;
    return day * DAY_S + change->time_s;
}

/* A POSIX TZ string such as "CET-1CEST,M3.5.0,M10.5.0/3". Without a rule of this form, the last
 * transition stands. */
static void zone_extend(struct zone *zone, const char *footer)
{
    struct change start, end;
    footer_skip_name(&footer);
    int32_t standard_s = -footer_time_s(&footer);
    footer_skip_name(&footer);
    int32_t summer_s = *footer == ',' ? standard_s + HOUR_S : -footer_time_s(&footer);
    if (!footer_change(&footer, &start) || !footer_change(&footer, &end)) {
        return;
    }
    for (int64_t year = YEAR_FIRST; year <= YEAR_LAST; year++) {
        int64_t start_s = change_local_s(&start, year) - standard_s;
        int64_t end_s = change_local_s(&end, year) - summer_s;
        if (start_s < end_s) {
            zone_add(zone, start_s, summer_s);
        }
        zone_add(zone, end_s, standard_s);
        zone_add(zone, start_s, summer_s); /* in the southern hemisphere */
    }
}

bool zone_read(struct slice file, struct arena *arena, const struct zone **out_zone)
{
    struct header header;
    if (!header_read(file, 4, &header)) {
        return false;
    }
    file = slice_of(file.data + header.block_bytes, file.size - header.block_bytes);
    if (!header_read(file, 8, &header)) {
        return false;
    }
    const uint8_t *times = file.data + HEADER_BYTES;
    const uint8_t *indexes = times + 8 * (size_t)header.transitions;
    const uint8_t *types = indexes + header.transitions;
    size_t capacity = header.transitions + 1 + 2 * (size_t)(YEAR_LAST - YEAR_FIRST + 1);
    struct zone *zone = arena_zalloc(arena, sizeof *zone);
    zone->transitions = arena_alloc(arena, capacity * sizeof *zone->transitions);
    zone_add(zone, INT64_MIN, (int32_t)load_be32(types));
    for (size_t i = 0; i < header.transitions; i++) {
        if (indexes[i] >= header.types) {
            return false;
        }
        zone_add(zone, (int64_t)load_be64(times + 8 * i),
                 (int32_t)load_be32(types + (size_t)indexes[i] * TYPE_BYTES));
    }
    size_t footer_bytes = file.size - header.block_bytes;
    char *footer = arena_zalloc(arena, footer_bytes + 2);
    memcpy(footer, file.data + header.block_bytes, footer_bytes);
    zone_extend(zone, footer + 1); /* after a newline */
    *out_zone = zone;
    return true;
}

int32_t zone_offset_s(const struct zone *zone, int64_t time_s)
{
    uint32_t low = 0, high = zone->count;
    while (high - low > 1) {
        uint32_t middle = low + (high - low) / 2;
        *(zone->transitions[middle].time_s <= time_s ? &low : &high) = middle;
    }
    return zone->transitions[low].offset_s;
}

struct slice zone_calendar(const struct zone *zone, struct arena *arena)
{
    enum {
        STEP_MINUTES = 6 * 24 * 60, /* no offset has been in force for less */
        END_MINUTE = 130 * 366 * 24 * 60,
    };
    struct buffer calendar = {0};
    int32_t offset_s = zone_offset_s(zone, 0);
    calendar_append(&calendar, 0, offset_s / 60);
    for (int64_t low = 0, high; low < END_MINUTE; low = high) {
        high = low + STEP_MINUTES;
        if (zone_offset_s(zone, high * 60) == offset_s) {
            continue;
        }
        while (high - low > 1) {
            int64_t middle = low + (high - low) / 2;
            *(zone_offset_s(zone, middle * 60) == offset_s ? &low : &high) = middle;
        }
        offset_s = zone_offset_s(zone, high * 60);
        calendar_append(&calendar, (uint32_t)high, offset_s / 60);
    }
    struct slice bytes = arena_slice(arena, buffer_slice(&calendar));
    buffer_close(&calendar);
    return bytes;
}
