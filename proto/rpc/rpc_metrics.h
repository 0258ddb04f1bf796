/* SPDX-License-Identifier: Apache-2.0 */
/* What a server has counted of each method that was called, as Prometheus text. */
#ifndef SOUK_PROTO_RPC_RPC_METRICS_H
#define SOUK_PROTO_RPC_RPC_METRICS_H

#include "proto/rpc/rpc_server.h"
#include "shard/base/buffer.h"

/*
 * Appends, with method="souk.v1.StockService/AdjustStock" for a label:
 *     souk_rpc_method_ended_total      calls and streams that ended, however they did
 *     souk_rpc_method_refused_total    those with a status other than OK
 *     souk_rpc_errors_total            those and failed items, with a label for the reason
 *     souk_rpc_method_latency_seconds  of unary calls, a histogram: arrival to answer
 *     souk_rpc_method_latency_us       the same in microseconds, with `legacy_names`
 * From rpc_server_start to rpc_server_free; any thread.
 */
void rpc_metrics_render(const struct rpc_server *server, bool legacy_names,
                        struct buffer *out);

#endif
