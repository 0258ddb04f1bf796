/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Drives one stream of stock updates. Its messages are taken on the stream's rpc worker; the
 * flow lives on one loop (its home), where everything comes together as tasks: messages,
 * answers of shards, what happens to the stream. Memory goes once the stream has ended and
 * every shard has answered.
 */
#ifndef SOUK_SERVER_SERVICE_SOURCE_RUN_H
#define SOUK_SERVER_SERVICE_SOURCE_RUN_H

#include "server/service/ingest/source_message.h"

struct source_run;

/* One message, whatever it came in: one of these. */
struct source_request {
    const Souk__V1__StockStreamOpen *open;
    const Souk__V1__StockStreamBarrier *barrier;
    const void *batch; /* of the kind's own */
};

/* For other streams that are framed alike. */
void source_run_open_as(struct rpc_stream *stream, struct service *service,
                        const struct source_kind *kind);
void source_run_take(struct source_run *run, const struct source_request *request);
const struct service *source_run_service(const struct source_run *run);

void source_run_half_close(struct rpc_stream *stream, void *user);
void source_run_writable(struct rpc_stream *stream, void *user);
void source_run_draining(struct rpc_stream *stream, void *user);
void source_run_done(struct rpc_stream *stream, const struct rpc_status *status,
                     void *user);
/* The events of such a stream, for its RPC_STREAM. */
#define SOURCE_RUN_EVENTS                                                                \
    {                                                                                    \
        .half_close = source_run_half_close, .writable = source_run_writable,            \
        .draining = source_run_draining, .done = source_run_done                         \
    }

#endif
