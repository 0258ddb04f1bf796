/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/convert/check.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "shard/base/identifier.h"
#include "shard/inventory/types.h"

enum {
    CHECK_NANOS_END = 1000000000,
    CHECK_NANOS_OF_MS = 1000000,
};
static const int64_t check_time_least_s = -62135596800; /* 0001-01-01 */
static const int64_t check_time_most_s = 253402300799;  /* 9999-12-31 */
static const int64_t check_duration_most_s = 315576000000;

const char *check_path(char *out, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(out, CHECK_FIELD_PATH_BYTES, format, arguments);
    va_end(arguments);
    return out;
}

void check_invalid(struct problem *problem, const char *field, const char *format, ...)
{
    char text[sizeof problem->message];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    (void)problem_set(problem, STATUS_INVALID, field, "%s: %s", field, text);
}

enum status check_etag(const char *field, const char *text, uint64_t *out,
                       struct problem *problem)
{
    return inventory_etag_parse(slice_from_string(text), out) == STATUS_OK
               ? STATUS_OK
               : check_failed(problem, field, STATUS_ETAG_MISMATCH);
}

enum status check_id(const char *field, const char *text, struct slice *out,
                     struct problem *problem)
{
    struct slice id = slice_from_string(text);
    REJECT_IF(!identifier_valid(id), field, "an id is " IDENTIFIER_RULE);
    if (out != NULL) {
        *out = id;
    }
    return STATUS_OK;
}

enum status check_plain_id(const char *field, const char *text, struct slice *out,
                           struct problem *problem)
{
    REJECT_IF(!identifier_plain(slice_from_string(text)), field,
              "an id is " IDENTIFIER_PLAIN_RULE);
    return check_id(field, text, out, problem);
}

enum status check_id_at(struct check_place place, const char *text, struct slice *out,
                        struct problem *problem)
{
    *out = slice_from_string(text);
    if (identifier_valid(*out)) {
        return STATUS_OK;
    }
    return check_id(FIELD_PATH("%s[%zu]%s", place.list, place.index, place.leaf), text,
                    out, problem);
}

enum status check_id_or_empty(const char *field, const char *text, struct slice *out,
                              struct problem *problem)
{
    if (text[0] == '\0') {
        if (out != NULL) {
            *out = slice_of(NULL, 0);
        }
        return STATUS_OK;
    }
    return check_id(field, text, out, problem);
}

enum status check_text(const char *field, const char *text, size_t bytes_max,
                       struct slice *out, struct problem *problem)
{
    struct slice slice = slice_from_string(text);
    REJECT_IF(slice.size > bytes_max, field, "%zu bytes exceeds the limit of %zu",
              slice.size, bytes_max);
    for (size_t i = 0; i < slice.size; i++) {
        REJECT_IF(slice.data[i] < 0x20 || slice.data[i] == 0x7f, field,
                  "byte %zu is the control character 0x%02x, which is not allowed", i,
                  slice.data[i]);
    }
    *out = slice;
    return STATUS_OK;
}

enum status check_count(const char *field, size_t count, size_t least, size_t most,
                        struct problem *problem)
{
    REJECT_IF(count < least || count > most, field, "has %zu items; must have %zu to %zu",
              count, least, most);
    return STATUS_OK;
}

enum status check_page_size(int32_t page_size, uint32_t *out, struct problem *problem)
{
    REJECT_IF(page_size < 0 || page_size > CHECK_PAGE_SIZE_MAX, "page_size",
              "must be 1 to %d, or 0 for %d", CHECK_PAGE_SIZE_MAX,
              CHECK_PAGE_SIZE_DEFAULT);
    *out = page_size == 0 ? CHECK_PAGE_SIZE_DEFAULT : (uint32_t)page_size;
    return STATUS_OK;
}

enum status check_time(const char *field, const Google__Protobuf__Timestamp *time,
                       int64_t *out_ms, struct problem *problem)
{
    if (time == NULL) {
        return STATUS_OK;
    }
    REJECT_IF(time->seconds < check_time_least_s || time->seconds > check_time_most_s ||
                  time->nanos < 0 || time->nanos >= CHECK_NANOS_END,
              field, "must be a time in the years 1 to 9999");
    *out_ms = time->seconds * 1000 + time->nanos / 1000000;
    return STATUS_OK;
}

enum status check_duration(const char *field, const Google__Protobuf__Duration *duration,
                           int64_t most_ms, int64_t *out_ms, struct problem *problem)
{
    int64_t ms;
    bool whole = duration->seconds >= -check_duration_most_s &&
                 duration->seconds <= check_duration_most_s &&
                 duration->nanos > -CHECK_NANOS_END &&
                 duration->nanos < CHECK_NANOS_END &&
                 !(duration->seconds > 0 && duration->nanos < 0) &&
                 !(duration->seconds < 0 && duration->nanos > 0);
    ms = whole ? duration->seconds * 1000 + (duration->nanos + 999999) / 1000000 : 0;
    REJECT_IF(!whole || ms <= 0 || ms > most_ms, field,
              "must be above 0 and at most %lld.%03lld s", (long long)(most_ms / 1000),
              (long long)(most_ms % 1000));
    *out_ms = ms;
    return STATUS_OK;
}

enum status check_ttl(const char *field, const Google__Protobuf__Duration *duration,
                      int64_t most_ms, int64_t *out_ms, struct problem *problem)
{
    TRY(check_duration(field, duration, most_ms, out_ms, problem));
    REJECT_IF(duration->seconds == 0 && duration->nanos < CHECK_NANOS_OF_MS, field,
              "must be at least 0.001 s");
    return STATUS_OK;
}

enum status check_identity(const char *request_id,
                           const Google__Protobuf__Timestamp *request_time,
                           int64_t now_ms, struct check_identity *out,
                           struct problem *problem)
{
    struct slice id = slice_from_string(request_id);
    int64_t ms = 0;
    if (id.size == 0) {
        return problem_set(problem, STATUS_REQUEST_ID_REQUIRED, "request_id",
                           "request_id is required: use a new UUIDv7 as the idempotency "
                           "key of each request, and repeat it in every retry");
    }
    REJECT_IF(!request_id_valid(id), "request_id",
              "must be 1 to %d printable ASCII characters without spaces",
              REQUEST_ID_BYTES_MAX);
    if (!uuid7_time_ms(id, &ms)) {
        if (request_time == NULL) {
            return problem_set(problem, STATUS_REQUEST_ID_REQUIRED, "request_time",
                               "request_time is required unless request_id is a UUIDv7; "
                               "repeat it in every retry");
        }
        TRY(check_time("request_time", request_time, &ms, problem));
    }
    if (ms <= 0 || ms > now_ms + CHECK_REQUEST_AHEAD_MS) {
        return problem_set(problem, STATUS_INVALID, "request_time",
                           "the request's time is %s; check the caller's clock",
                           ms <= 0 ? "before 1970" : "more than 48 h ahead");
    }
    out->request_id = hash128(id, 0);
    out->request_ms = ms;
    return STATUS_OK;
}

static bool check_currency(const char *currency)
{
    for (int i = 0; i < 3; i++) {
        if (currency[i] < 'A' || currency[i] > 'Z') {
            return false;
        }
    }
    return currency[3] == '\0';
}

enum status check_money(const char *field, const Souk__V1__Money *money,
                        bool signed_money, struct check_money *out,
                        struct problem *problem)
{
    *out = (struct check_money){0};
    if (money == NULL ||
        (money->currency[0] == '\0' && money->units == 0 && money->nanos == 0)) {
        return STATUS_OK;
    }
    REJECT_IF(!check_currency(money->currency), FIELD_PATH("%s.currency", field),
              "must be three capital letters (ISO 4217), such as EUR");
    REJECT_IF(money->nanos <= -CHECK_NANOS_END || money->nanos >= CHECK_NANOS_END ||
                  (money->units > 0 && money->nanos < 0) ||
                  (money->units < 0 && money->nanos > 0),
              FIELD_PATH("%s.nanos", field),
              "must be below 10^9 and have the sign of units");
    REJECT_IF(!signed_money && (money->units < 0 || money->nanos < 0),
              FIELD_PATH("%s.units", field), "must not be negative");
    memcpy(out->currency, money->currency, sizeof out->currency);
    out->units = money->units;
    out->nanos = money->nanos;
    return STATUS_OK;
}
