/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Limits that hold for the whole cluster and change online. They are a row of the metadata
 * group; nodes read them there and pass them on in their allowances (allowance.h). Pure.
 *     X(NAME, "name", least value other than 0, most, "help")
 * A limit's place in the table is stored: add rows at the end.
 */
#ifndef SOUK_SHARD_REPLICA_CLUSTER_LIMITS_H
#define SOUK_SHARD_REPLICA_CLUSTER_LIMITS_H

#include <stdint.h>

#include "shard/base/arena.h"
#include "shard/base/buffer.h"
#include "shard/base/slice.h"
#include "shard/base/status.h"

/* clang-format off */
#define CLUSTER_LIMIT_TABLE(X)                                                                  \
    X(REQUEST_ID_MEMORY, "request_id_memory_max_bytes", 1048576, 68719476736, "Most memory per shard for request ids; 0: the node setting of this name") \
    X(EVENT_RETENTION,   "event_retention_s",  1, 3153600000, "Delete an actor's events once it has been idle this long; 0: keep") \
    X(LEDGER_RETENTION,  "ledger_retention_s", 1, 3153600000, "Delete stock movements and hold history older than this; 0: keep") \
    X(SESSION_GAP,       "session_gap_s",      1, 86400, "Inactivity that ends a session; 0: the node setting of this name") \
    X(SESSION_ITEMS,     "session_items_max",  1, 10000, "Longer sessions are not evidence; 0: the node setting of this name") \
    X(BUCKET_SESSIONS,   "bucket_sessions_max", 1, 100000000, "Newest sessions per bucket that are evidence; 0: the node setting of this name") \
    X(CONSENT_OPT_IN,    "consent_opt_in",     1, 1, "1: personalization and evidence need consent to be granted; 0: until it is withdrawn") \
    X(LIST_MAX_AGE,      "neighbour_list_max_age_s", 1, 86400, "Greatest age of the cached neighbours of a SKU; 0: compute them for every request")
/* clang-format on */

enum cluster_limit {
#define CLUSTER_LIMIT_ENUM(identifier, ...) CLUSTER_LIMIT_##identifier,
    CLUSTER_LIMIT_TABLE(CLUSTER_LIMIT_ENUM)
#undef CLUSTER_LIMIT_ENUM
    CLUSTER_LIMIT_COUNT,
};

enum {
    CLUSTER_LIMITS_COMMAND_KIND = 30,    /* among the commands of the metadata group */
    CLUSTER_LIMITS_NEW_LIST_AGE_S = 600, /* what a new store begins with */
    CLUSTER_LIMITS_DELAY_MS =
        86400000, /* of a shortened retention, so that a mistake can be undone */
};

struct cluster_limits {
    int64_t values[CLUSTER_LIMIT_COUNT];
    struct cluster_limit_delay {
        int64_t until_ms; /* 0: the value has applied from the start */
        int64_t previous; /* what applies until then */
    } delays[CLUSTER_LIMIT_COUNT];
};

const char *cluster_limit_name(enum cluster_limit limit);
const char *cluster_limit_help(enum cluster_limit limit);
/* The feature level from which it can be set. */
uint32_t cluster_limit_level(enum cluster_limit limit);

/* The value that applies at this time. */
int64_t cluster_limit_at(const struct cluster_limits *limits, enum cluster_limit limit,
                         int64_t now_ms);
/* For a restore: starts the delays again that had not ended when the backup was made. */
void cluster_limits_restart_delays(struct cluster_limits *limits, int64_t backup_ms,
                                   int64_t now_ms);

struct cluster_limit_change {
    struct slice name;
    int64_t value;
    int64_t
        delay_from_ms; /* level 4: a shortened retention is delayed from then; 0: it is not */
};

/* The log command that sets one. INVALID with what is allowed; TOO_LARGE. */
MUST_USE enum status cluster_limits_command(struct cluster_limit_change change,
                                            struct arena *arena, struct problem *problem,
                                            enum cluster_limit *out_limit,
                                            struct slice *out_command);
/* Applies the payload of that command. INVALID changes nothing. */
MUST_USE enum status cluster_limits_apply(struct cluster_limits *limits,
                                          struct slice payload, struct arena *arena);

void cluster_limits_row_key(struct buffer *key);
/* The stored row, and the response of REPLICA_METHOD_LIMITS. */
void cluster_limits_encode(const struct cluster_limits *limits, struct buffer *out);
/* CHECKSUM, VERSION. */
MUST_USE enum status cluster_limits_decode(struct slice bytes,
                                           struct cluster_limits *out_limits);

#endif
