/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a request has to look like before anything is asked of a shard. Every function
 * answers OK or fills the problem with a status, the field's path in the request and a
 * sentence that says what is allowed.
 *
 * Strings are UTF-8 without NUL when they come here (proto/rpc/rpc_message.h). Any thread.
 */
#ifndef SOUK_SERVER_SERVICE_CHECK_H
#define SOUK_SERVER_SERVICE_CHECK_H

#include <stdbool.h>
#include <stdint.h>

#include "proto/souk/v1/common.pb-c.h"
#include "shard/base/hash.h"
#include "shard/base/slice.h"
#include "shard/base/status.h"

enum {
    CHECK_FIELD_PATH_BYTES = 96,
    CHECK_PAGE_SIZE_DEFAULT = 100,
    CHECK_PAGE_SIZE_MAX = 1000,
    /* How far ahead of this node's clock a request may say it was made. */
    CHECK_REQUEST_AHEAD_MS = 48 * 60 * 60 * 1000,
};

/* Fills the problem with a status and its standard text, and returns the status. */
static inline enum status check_failed(struct problem *problem, const char *field,
                                       enum status status)
{
    (void)problem_set(problem, status, field, "%s", status_text(status));
    return status;
}

/* Fills the problem with INVALID and the message "FIELD: TEXT". */
void check_invalid(struct problem *problem, const char *field, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* One rule of a request: if the condition holds, the field is invalid for the reason given. Like
 * TRY, it returns from the calling function, whose `problem` it fills. */
#define REJECT_IF(condition, field, ...)                                                 \
    do {                                                                                 \
        if (condition) {                                                                 \
            check_invalid(problem, field, __VA_ARGS__);                                  \
            return STATUS_INVALID;                                                       \
        }                                                                                \
    } while (0)
/* TOO_LARGE unless the memory for a field could be allocated. */
static inline enum status check_allocated(const char *field, const void *block,
                                          struct problem *problem)
{
    return block != NULL ? STATUS_OK : check_failed(problem, field, STATUS_TOO_LARGE);
}

/* A field's path from printf arguments. It lasts until the end of the enclosing block. */
#define FIELD_PATH(...) check_path((char[CHECK_FIELD_PATH_BYTES]){0}, __VA_ARGS__)
const char *check_path(char *out, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* A malformed etag matches nothing, so it is ETAG_MISMATCH. */
MUST_USE enum status check_etag(const char *field, const char *text, uint64_t *out,
                                struct problem *problem);
/* An id: 1-128 of [A-Za-z0-9._~:-]. `out` may be NULL. */
MUST_USE enum status check_id(const char *field, const char *text, struct slice *out,
                              struct problem *problem);
/* check_id for the names of channels, holds, counts and sources: identifier_plain. */
MUST_USE enum status check_plain_id(const char *field, const char *text,
                                    struct slice *out, struct problem *problem);
/* An id in a list: "sku_ids[3]", or with the leaf ".sku_id" "lines[3].sku_id". Lists are long,
 * so the path is made for a refusal alone. */
struct check_place {
    const char *list;
    size_t index;
    const char *leaf; /* "" */
};
MUST_USE enum status check_id_at(struct check_place place, const char *text,
                                 struct slice *out, struct problem *problem);
/* The same as check_id, or empty. */
MUST_USE enum status check_id_or_empty(const char *field, const char *text,
                                       struct slice *out, struct problem *problem);
/* Every text of a request or an import row: its size, and no byte below 0x20 nor 0x7f. */
MUST_USE enum status check_text(const char *field, const char *text, size_t bytes_max,
                                struct slice *out, struct problem *problem);
/* A count of repeated fields: least <= count <= most. */
MUST_USE enum status check_count(const char *field, size_t count, size_t least,
                                 size_t most, struct problem *problem);
/* 0 becomes the default. */
MUST_USE enum status check_page_size(int32_t page_size, uint32_t *out,
                                     struct problem *problem);
/* Years 1 to 9999. Unix milliseconds. An absent time leaves `out_ms` unchanged. */
MUST_USE enum status check_time(const char *field,
                                const Google__Protobuf__Timestamp *time, int64_t *out_ms,
                                struct problem *problem);
/* Above 0 and at most `most_ms`; parts of a millisecond count as one. */
MUST_USE enum status check_duration(const char *field,
                                    const Google__Protobuf__Duration *duration,
                                    int64_t most_ms, int64_t *out_ms,
                                    struct problem *problem);

/* What makes a mutating call exactly-once. */
struct check_identity {
    struct hash128 request_id;
    int64_t request_ms;
};
/* REQUEST_ID_REQUIRED, or INVALID. */
/* A hold's life: check_duration, and no less than the 1 ms that the server counts in. */
MUST_USE enum status check_ttl(const char *field,
                               const Google__Protobuf__Duration *duration,
                               int64_t most_ms, int64_t *out_ms, struct problem *problem);
MUST_USE enum status check_identity(const char *request_id,
                                    const Google__Protobuf__Timestamp *request_time,
                                    int64_t now_ms, struct check_identity *out,
                                    struct problem *problem);

struct check_money {
    char currency[4];
    int64_t units;
    int32_t nanos;
};
/* Absent is no money at all. `signed_money`: units may be below 0. */
MUST_USE enum status check_money(const char *field, const Souk__V1__Money *money,
                                 bool signed_money, struct check_money *out,
                                 struct problem *problem);

#endif
