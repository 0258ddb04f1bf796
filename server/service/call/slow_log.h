/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The line that a slow call leaves in the log: what it was, whose it was (request id, trace
 * id) and what its stages took. At most LOG_LIMIT_LINES_PER_SECOND of them, and the next one
 * says how many were left out. Written by rpc workers, when the answer has been sent.
 */
#ifndef SOUK_SERVER_SERVICE_SLOW_LOG_H
#define SOUK_SERVER_SERVICE_SLOW_LOG_H

#include <stdint.h>

#include "proto/rpc/rpc_server.h"
#include "server/service/log_limit.h"
#include "shard/base/log.h"

enum {
    SLOW_LOG_FIELDS_MAX = 8 + TIMELINE_STAGES + TIMELINE_STEPS_MAX,
    TRACE_ID_BYTES = 32,
};

/* The trace id of a W3C `traceparent` header (Trace Context, 3.2.2), borrowed from it; of one
 * that is malformed {NULL, 0}. */
struct slice trace_id_of(struct slice traceparent);

/* The fields of the line; what is not known is left out. `trace_id` as above. */
size_t slow_log_fields(const struct rpc_call_record *record, struct slice trace_id,
                       uint64_t left_out, struct log_field out[SLOW_LOG_FIELDS_MAX]);
/* The whole: for unary calls that took at least so long; 0: none. */
void slow_log_call(struct log_limit *limit, const struct rpc_call_record *record,
                   int64_t slow_call_ms);

#endif
