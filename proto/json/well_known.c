/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/json/well_known.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/google/protobuf/duration.pb-c.h"
#include "proto/google/protobuf/timestamp.pb-c.h"
#include "proto/json/field_mask.h"
#include "shard/base/calendar.h"

enum {
    NANOS_MAX = 999999999,
    TIME_TEXT_BYTES = 80,
};

static const int64_t TIMESTAMP_SECONDS_MIN = -62135596800; /* 0001-01-01T00:00:00Z */
static const int64_t TIMESTAMP_SECONDS_MAX = 253402300799; /* 9999-12-31T23:59:59Z */
static const int64_t DURATION_SECONDS_MAX = 315576000000;  /* 10,000 years */
static const char DIGITS[] = "0123456789";

/* Consumes a point and one to nine digits, if there is a point. */
static bool take_nanos(const char **text, int32_t *nanos)
{
    if (**text != '.') {
        return true;
    }
    size_t digits = strspn(++*text, DIGITS);
    for (size_t i = 0; i < 9; i++) {
        *nanos = *nanos * 10 + (i < digits ? (*text)[i] - '0' : 0);
    }
    *text += digits;
    return digits >= 1 && digits <= 9;
}

/* Appends `whole`, then 0, 3, 6 or 9 decimals, then `suffix`. */
static void append_time(struct buffer *out, const char *whole, int32_t nanos, char suffix)
{
    char fraction[16];
    size_t digits = 9;
    snprintf(fraction, sizeof fraction, ".%09d", nanos);
    for (; digits > 0 && nanos % 1000 == 0; nanos /= 1000) {
        digits -= 3;
    }
    buffer_append(out, whole, strlen(whole));
    buffer_append(out, fraction, digits > 0 ? digits + 1 : 0);
    buffer_append(out, &suffix, 1);
}

static bool timestamp_parse(const char *text, struct arena *arena,
                            ProtobufCMessage *message)
{
    Google__Protobuf__Timestamp *timestamp = (void *)message;
    (void)arena;
    return calendar_parse(text, CALENDAR_RFC_3339, &timestamp->seconds,
                          &timestamp->nanos) &&
           timestamp->seconds >= TIMESTAMP_SECONDS_MIN &&
           timestamp->seconds <= TIMESTAMP_SECONDS_MAX;
}

static bool timestamp_format(const ProtobufCMessage *message, struct buffer *out)
{
    const Google__Protobuf__Timestamp *timestamp = (const void *)message;
    char whole[CALENDAR_TEXT_BYTES];
    if (!calendar_format(timestamp->seconds, whole) || timestamp->nanos < 0 ||
        timestamp->nanos > NANOS_MAX) {
        return false;
    }
    append_time(out, whole, timestamp->nanos, 'Z');
    return true;
}

static bool duration_parse(const char *text, struct arena *arena,
                           ProtobufCMessage *message)
{
    Google__Protobuf__Duration *duration = (void *)message;
    int sign = *text == '-' ? -1 : 1;
    text += sign < 0;
    size_t digits = strspn(text, DIGITS);
    int64_t seconds = digits > 0 ? strtoll(text, NULL, 10) : INT64_MAX;
    int32_t nanos = 0;
    (void)arena;
    text += digits;
    if (seconds > DURATION_SECONDS_MAX || !take_nanos(&text, &nanos) ||
        strcmp(text, "s") != 0) {
        return false;
    }
    duration->seconds = sign * seconds;
    duration->nanos = sign * nanos;
    return true;
}

static bool duration_format(const ProtobufCMessage *message, struct buffer *out)
{
    const Google__Protobuf__Duration *duration = (const void *)message;
    int64_t seconds = duration->seconds;
    int32_t nanos = duration->nanos;
    bool negative = seconds < 0 || nanos < 0;
    char whole[TIME_TEXT_BYTES];
    if (seconds < -DURATION_SECONDS_MAX || seconds > DURATION_SECONDS_MAX ||
        nanos < -NANOS_MAX || nanos > NANOS_MAX ||
        (negative && (seconds > 0 || nanos > 0))) {
        return false;
    }
    snprintf(whole, sizeof whole, "%s%" PRId64, negative ? "-" : "",
             negative ? -seconds : seconds);
    append_time(out, whole, abs(nanos), 's');
    return true;
}

const struct well_known *well_known_find(const ProtobufCMessageDescriptor *descriptor)
{
    static const struct well_known types[] = {
        {"google.protobuf.Timestamp", "an RFC 3339 time such as \"2026-01-31T08:00:00Z\"",
         timestamp_parse, timestamp_format},
        {"google.protobuf.Duration", "a duration in seconds such as \"900s\" or \"0.5s\"",
         duration_parse, duration_format},
        {"google.protobuf.FieldMask", "field names such as \"name,price\"",
         field_mask_parse, field_mask_format},
    };
    for (size_t i = 0; i < sizeof types / sizeof types[0]; i++) {
        if (strcmp(descriptor->name, types[i].name) == 0) {
            return &types[i];
        }
    }
    return NULL;
}
