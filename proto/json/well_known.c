/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/json/well_known.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "proto/google/protobuf/duration.pb-c.h"
#include "proto/google/protobuf/timestamp.pb-c.h"
#include "proto/json/field_mask.h"

enum {
    NANOS_MAX = 999999999,
    TIME_TEXT_BYTES = 80,
};

static const int64_t TIMESTAMP_SECONDS_MIN = -62135596800; /* 0001-01-01T00:00:00Z */
static const int64_t TIMESTAMP_SECONDS_MAX = 253402300799; /* 9999-12-31T23:59:59Z */
static const int64_t DURATION_SECONDS_MAX = 315576000000;  /* 10,000 years */
static const char DIGITS[] = "0123456789";
static const char BASE64[] =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

/* Consumes one character if it is among `choices`. */
static bool take_one_of(const char **text, const char *choices)
{
    if (**text == '\0' || strchr(choices, **text) == NULL) {
        return false;
    }
    (*text)++;
    return true;
}

/* Consumes exactly `digits` digits, at most nine, whose value is at most `most`. */
static bool take_number(const char **text, size_t digits, int most, int *out_number)
{
    int number = 0;
    if (strspn(*text, DIGITS) != digits) {
        return false;
    }
    for (size_t i = 0; i < digits; i++) {
        number = number * 10 + (*(*text)++ - '0');
    }
    *out_number = number;
    return number <= most;
}

/* Consumes a point and one to nine digits, if there is a point. */
static bool take_nanos(const char **text, int32_t *out_nanos)
{
    int nanos = 0;
    if (take_one_of(text, ".")) {
        size_t digits = strspn(*text, DIGITS);
        if (digits < 1 || digits > 9 || !take_number(text, digits, NANOS_MAX, &nanos)) {
            return false;
        }
        for (; digits < 9; digits++) {
            nanos *= 10;
        }
    }
    *out_nanos = nanos;
    return true;
}

/* Consumes "Z" or "+02:00". */
static bool take_offset(const char **text, int *out_seconds)
{
    int sign = **text == '-' ? -1 : 1;
    int hours = 0;
    int minutes = 0;
    bool valid = take_one_of(text, "Zz") ||
                 (take_one_of(text, "+-") && take_number(text, 2, 23, &hours) &&
                  take_one_of(text, ":") && take_number(text, 2, 59, &minutes));
    *out_seconds = sign * (hours * 3600 + minutes * 60);
    return valid;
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
    struct tm parts = {0};
    int year = 0;
    int month = 0;
    int day = 0;
    int offset = 0;
    (void)arena;
    if (!(take_number(&text, 4, 9999, &year) && take_one_of(&text, "-") &&
          take_number(&text, 2, 12, &month) && take_one_of(&text, "-") &&
          take_number(&text, 2, 31, &day) && take_one_of(&text, "Tt") &&
          take_number(&text, 2, 23, &parts.tm_hour) && take_one_of(&text, ":") &&
          take_number(&text, 2, 59, &parts.tm_min) && take_one_of(&text, ":") &&
          take_number(&text, 2, 59, &parts.tm_sec) &&
          take_nanos(&text, &timestamp->nanos) && take_offset(&text, &offset) &&
          *text == '\0')) {
        return false;
    }
    parts.tm_year = year - 1900;
    parts.tm_mon = month - 1;
    parts.tm_mday = day;
    timestamp->seconds = timegm(&parts) - offset;
    /* timegm moves a date that does not exist, such as 30 February, to another month. */
    return parts.tm_mon == month - 1 && timestamp->seconds >= TIMESTAMP_SECONDS_MIN &&
           timestamp->seconds <= TIMESTAMP_SECONDS_MAX;
}

static bool timestamp_format(const ProtobufCMessage *message, struct buffer *out)
{
    const Google__Protobuf__Timestamp *timestamp = (const void *)message;
    time_t seconds = timestamp->seconds;
    struct tm parts;
    char whole[TIME_TEXT_BYTES];
    if (seconds < TIMESTAMP_SECONDS_MIN || seconds > TIMESTAMP_SECONDS_MAX ||
        timestamp->nanos < 0 || timestamp->nanos > NANOS_MAX) {
        return false;
    }
    gmtime_r(&seconds, &parts);
    snprintf(whole, sizeof whole, "%04d-%02d-%02dT%02d:%02d:%02d", parts.tm_year + 1900,
             parts.tm_mon + 1, parts.tm_mday, parts.tm_hour, parts.tm_min, parts.tm_sec);
    append_time(out, whole, timestamp->nanos, 'Z');
    return true;
}

static bool duration_parse(const char *text, struct arena *arena,
                           ProtobufCMessage *message)
{
    Google__Protobuf__Duration *duration = (void *)message;
    int sign = take_one_of(&text, "-") ? -1 : 1;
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

bool well_known_base64_parse(const char *text, struct arena *arena,
                             ProtobufCBinaryData *out_bytes)
{
    size_t digits = strcspn(text, "=");
    size_t padding = strspn(text + digits, "=");
    ProtobufCBinaryData bytes = {.data = arena_alloc(arena, digits + 1)};
    uint32_t bits = 0;
    unsigned bit_count = 0;
    if (text[digits + padding] != '\0' || digits % 4 == 1 || padding > 2 ||
        (padding > 0 && (digits + padding) % 4 != 0)) {
        return false;
    }
    for (size_t i = 0; i < digits; i++) {
        int digit = text[i] == '-' ? '+' : text[i] == '_' ? '/' : text[i];
        const char *found = strchr(BASE64, digit);
        if (found == NULL) {
            return false;
        }
        bits = bits << 6 | (uint32_t)(found - BASE64);
        bit_count += 6;
        if (bit_count >= 8) {
            bit_count -= 8;
            bytes.data[bytes.len++] = (uint8_t)(bits >> bit_count);
        }
    }
    *out_bytes = bytes;
    return true;
}

void well_known_base64_format(const ProtobufCBinaryData *bytes, struct buffer *out)
{
    for (size_t at = 0; at < bytes->len; at += 3) {
        size_t count = bytes->len - at < 3 ? bytes->len - at : 3;
        char group[4] = {'=', '=', '=', '='};
        uint32_t bits = 0;
        for (size_t i = 0; i < count; i++) {
            bits |= (uint32_t)bytes->data[at + i] << (16 - 8 * i);
        }
        for (size_t i = 0; i <= count; i++) {
            group[i] = BASE64[bits >> (18 - 6 * i) & 63];
        }
        buffer_append(out, group, sizeof group);
    }
}
