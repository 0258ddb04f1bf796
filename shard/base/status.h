/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One vocabulary of outcomes from the disk to gRPC and HTTP.
 *
 * A function that can fail returns `enum status`; results leave through `out_` parameters
 * and are written on success only. Each line of the table is
 *     X(NAME, gRPC code, retry, "what it means for the caller and what to do next")
 * NAME is also the ErrorInfo reason on the wire, so a name, once landed, never changes.
 * Adding a status is adding a line: the documentation and the wire mapping follow.
 */
#ifndef SOUK_SHARD_BASE_STATUS_H
#define SOUK_SHARD_BASE_STATUS_H

#include <stdbool.h>

/* The canonical gRPC codes, spelled here because the base knows no gRPC. */
enum status_code {
    STATUS_CODE_OK = 0,
    STATUS_CODE_CANCELLED = 1,
    STATUS_CODE_UNKNOWN = 2,
    STATUS_CODE_INVALID_ARGUMENT = 3,
    STATUS_CODE_DEADLINE_EXCEEDED = 4,
    STATUS_CODE_NOT_FOUND = 5,
    STATUS_CODE_ALREADY_EXISTS = 6,
    STATUS_CODE_PERMISSION_DENIED = 7,
    STATUS_CODE_RESOURCE_EXHAUSTED = 8,
    STATUS_CODE_FAILED_PRECONDITION = 9,
    STATUS_CODE_ABORTED = 10,
    STATUS_CODE_OUT_OF_RANGE = 11,
    STATUS_CODE_UNIMPLEMENTED = 12,
    STATUS_CODE_INTERNAL = 13,
    STATUS_CODE_UNAVAILABLE = 14,
    STATUS_CODE_DATA_LOSS = 15,
    STATUS_CODE_UNAUTHENTICATED = 16,
};

enum status_retry {
    STATUS_RETRY_NEVER,  /* the same call can only end the same way */
    STATUS_RETRY_REREAD, /* read the current state, decide anew */
    STATUS_RETRY_SAME,   /* the same call with the same request id, after a backoff */
};

/* clang-format off */
#define STATUS_TABLE(X)                                                                          \
    X(OK,                     OK,                  NEVER,  "success") \
    X(CANCELLED,              CANCELLED,           NEVER,  "the caller cancelled the request, or GetOutcome fenced its request_id") \
    X(INVALID,                INVALID_ARGUMENT,    NEVER,  "a field is invalid; see the field violations") \
    X(REQUEST_ID_REQUIRED,    INVALID_ARGUMENT,    NEVER,  "a write requires a request_id (idempotency key): a UUIDv7, or 1-64 characters together with request_time") \
    X(REQUEST_ID_REUSED,      INVALID_ARGUMENT,    NEVER,  "this request_id was already used with a different payload; use a new one") \
    X(REQUEST_ID_EXPIRED,     INVALID_ARGUMENT,    NEVER,  "this request_id is older than the idempotency window and was not applied now; check whether an earlier attempt was, then use a new one. If new ones fail too, check the clocks with souk status") \
    X(BAD_FILTER,             INVALID_ARGUMENT,    NEVER,  "the filter has a syntax error") \
    X(BAD_TOKEN,              INVALID_ARGUMENT,    NEVER,  "the token was not issued by this cluster for this request; start again without a token") \
    X(NOT_FOUND,              NOT_FOUND,           NEVER,  "the resource does not exist") \
    X(ALREADY_EXISTS,         ALREADY_EXISTS,      NEVER,  "the resource already exists") \
    X(UNAUTHENTICATED,        UNAUTHENTICATED,     NEVER,  "the caller is not authenticated") \
    X(PERMISSION_DENIED,      PERMISSION_DENIED,   NEVER,  "the caller is not permitted to do this") \
    X(INSUFFICIENT_STOCK,     FAILED_PRECONDITION, NEVER,  "fewer units are available than requested; the error details list the short lines") \
    X(HOLD_EXPIRED,           FAILED_PRECONDITION, NEVER,  "the hold has expired; create a new one") \
    X(HOLD_ALREADY_COMMITTED, FAILED_PRECONDITION, NEVER,  "the hold is committed and no longer expires; cancel it to return its units to stock") \
    X(HOLD_ALREADY_RELEASED,  FAILED_PRECONDITION, NEVER,  "the hold was released; create a new one") \
    X(HOLD_NOT_COMMITTED,     FAILED_PRECONDITION, NEVER,  "the hold is not committed; commit it first, or release it") \
    X(HOLD_ALREADY_FULFILLED, FAILED_PRECONDITION, NEVER,  "the hold is fulfilled and its units have shipped; record a return with ReturnHold") \
    X(HOLD_ALREADY_CANCELLED, FAILED_PRECONDITION, NEVER,  "the hold was cancelled; create a new one") \
    X(SKU_NOT_ACTIVE,         FAILED_PRECONDITION, NEVER,  "the SKU is a draft or retired; set its state to ACTIVE to sell it") \
    X(SKU_IN_USE,             FAILED_PRECONDITION, NEVER,  "the SKU still has stock or open holds; retire it instead") \
    X(SKU_UNTRACKED,          FAILED_PRECONDITION, NEVER,  "the SKU is untracked and has no stock levels; set its tracking to TRACKED first") \
    X(EXCEEDS_ORDER,          FAILED_PRECONDITION, NEVER,  "the order has fewer units to ship, cancel or return than requested; GetHold shows its lines") \
    X(PROMOTION_EXHAUSTED,    FAILED_PRECONDITION, NEVER,  "a promotion of the quote has reached its limit, in total or for this customer, or its code was used; get a new quote") \
    X(QUOTE_EXPIRED,          FAILED_PRECONDITION, NEVER,  "the quote has expired; get a new one with QuotePrices") \
    X(SEQUENCE_GAP,           FAILED_PRECONDITION, REREAD, "an earlier sequence number is missing; the message says where to resume") \
    X(CONSENT_MISSING,        FAILED_PRECONDITION, NEVER,  "the customer did not consent to this purpose") \
    X(QUANTITY_LIMIT,         FAILED_PRECONDITION, NEVER,  "a quantity or count limit is reached; the message names it") \
    X(PLACEMENT_MANAGED,      FAILED_PRECONDITION, NEVER,  "the cluster's manifest places replicas and leaders; apply it with paused: true to change them by hand") \
    X(UPGRADE_PENDING,        FAILED_PRECONDITION, NEVER,  "the cluster has not finished a rolling upgrade; upgrade every node, then run souk cluster finalize") \
    X(ETAG_MISMATCH,          ABORTED,             REREAD, "the resource changed since it was read; read it again") \
    X(STOCK_COMPARE_FAILED,   ABORTED,             REREAD, "the stock level differs from the expected value; the message gives the current value") \
    X(STOCK_CONTENDED,        ABORTED,             SAME,   "another request for the same units or the same hold is still undecided, or waits for a shard that is down; retry with the same request_id") \
    X(SOURCE_SUPERSEDED,      ABORTED,             NEVER,  "a newer stream or a higher source_epoch has taken over this source") \
    X(QUANTITY_OVERFLOW,      OUT_OF_RANGE,        NEVER,  "the quantity would exceed the maximum of a stock level") \
    X(RESUME_POINT_COMPACTED, OUT_OF_RANGE,        NEVER,  "the history before this resume token was discarded; start again from a snapshot") \
    X(UNIMPLEMENTED,          UNIMPLEMENTED,       NEVER,  "this server does not implement the method") \
    X(MULTI_SHARD_HOLD,       UNIMPLEMENTED,       NEVER,  "a cross-shard hold was requested in the command format of an earlier release; send the request again") \
    X(INTERNAL,               INTERNAL,            NEVER,  "internal server error; report it with the request id") \
    X(NOT_LEADER,             UNAVAILABLE,         SAME,   "this replica is not the shard's leader") \
    X(EPOCH_CHANGED,          UNAVAILABLE,         SAME,   "the shard's key range has changed") \
    X(QUORUM_LOST,            UNAVAILABLE,         SAME,   "a majority of the shard's replicas is unreachable; retry with the same request_id when they are back") \
    X(SHARD_MOVING,           UNAVAILABLE,         SAME,   "a membership or leadership change of the shard is in progress") \
    X(COVERAGE_BELOW_MINIMUM, UNAVAILABLE,         SAME,   "fewer shards responded in time than min_coverage requires") \
    X(DRAINING,               UNAVAILABLE,         SAME,   "the node is stopping or was removed; retry on another node") \
    X(STREAM_IDLE,            UNAVAILABLE,         SAME,   "the stream was idle for too long; reopen it when there is more to send") \
    X(UNREACHABLE,            UNAVAILABLE,         SAME,   "no server responds at this address") \
    X(OVERLOADED,             RESOURCE_EXHAUSTED,  SAME,   "the server is overloaded; retry after the delay in RetryInfo") \
    X(QUOTA,                  RESOURCE_EXHAUSTED,  SAME,   "a per-caller limit is reached; the message names it") \
    X(TOO_LARGE,              RESOURCE_EXHAUSTED,  NEVER,  "the message exceeds the size limit") \
    X(WATCH_TOO_SLOW,         RESOURCE_EXHAUSTED,  SAME,   "the client read changes too slowly; resume from the token") \
    X(DISK_FULL,              RESOURCE_EXHAUSTED,  SAME,   "this node's disk is nearly full, so it rejects new writes") \
    X(MEMORY_FULL,            RESOURCE_EXHAUSTED,  SAME,   "a node of this shard has used up its memory budget and rejects writes that need more; raise memory_budget_bytes or add nodes") \
    X(OUTCOME_UNKNOWN,        DEADLINE_EXCEEDED,   SAME,   "the deadline passed; a write may have been applied, so retry it with the same request_id to get its result") \
    X(CHECKSUM,               DATA_LOSS,           NEVER,  "stored data is corrupt") \
    X(VERSION,                DATA_LOSS,           NEVER,  "stored data has a format that this version cannot read") \
    X(FOLDER_IN_USE,          FAILED_PRECONDITION, NEVER,  "another process has this data directory open") \
    X(IO,                     INTERNAL,            NEVER,  "a disk or file operation failed") \
    X(REQUEST_MEMORY_FULL,    RESOURCE_EXHAUSTED,  SAME,   "writes are being slowed, because the request ids of the last 10 minutes fill their memory; raise request_id_memory_max_bytes (souk limit set) or memory_budget_bytes, or write more slowly")
/* clang-format on */

enum status {
#define STATUS_ENUM(name, code, retry, text) STATUS_##name,
    STATUS_TABLE(STATUS_ENUM)
#undef STATUS_ENUM
    STATUS_COUNT,
};

#define MUST_USE __attribute__((warn_unused_result))

/* The name on the wire ("INSUFFICIENT_STOCK"); static storage. */
const char *status_name(enum status status);
/* One sentence for a person; static storage. */
const char *status_text(enum status status);
enum status_code status_code(enum status status);
/* "FAILED_PRECONDITION" for a code; static storage. */
const char *status_code_name(enum status_code code);
enum status_retry status_retry(enum status status);
/* The status of a wire name; false when there is none of that name. */
bool status_from_name(const char *name, enum status *out_status);

/*
 * A refusal with what the caller needs to mend it. Filled by whoever refuses first, by
 * value, and never freed. `field` is a path in the request ("lines[3].quantity") or
 * empty.
 */
struct problem {
    enum status status;
    char field[96];
    char message[256];
};

/* Fills the problem (printf style, truncated) and returns `status`. */
enum status problem_set(struct problem *problem, enum status status, const char *field,
                        const char *format, ...) __attribute__((format(printf, 4, 5)));

/* For functions that hold nothing: leave at the first failure. */
#define TRY(expression)                                                                  \
    do {                                                                                 \
        enum status try_status_ = (expression);                                          \
        if (try_status_ != STATUS_OK) {                                                  \
            return try_status_;                                                          \
        }                                                                                \
    } while (0)

#endif
