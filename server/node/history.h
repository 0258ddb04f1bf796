/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Records a node's requests of the last hour and the changes of its cluster, in about 150 KiB, and
 * reports them to the node that serves GetClusterHistory.
 */
#ifndef SOUK_SERVER_NODE_HISTORY_H
#define SOUK_SERVER_NODE_HISTORY_H

#include "server/runtime/runtime.h"

struct history;
struct rpc_server;

struct history *history_new(const struct settings *settings, struct runtime *runtime,
                            uint64_t node_id);
/* Begins to record, once the server has started. The server outlives the runtime. */
void history_start(struct history *history, const struct rpc_server *server);
/* As shard_call_desk.serve, for a packed NodeHistoryRequest. Any thread, also before the start. */
void history_serve(struct history *history, struct shard_call *call,
                   struct slice request);
void history_stop(struct history *history); /* before runtime_stop; NULL is fine */
void history_free(struct history *history); /* after it; NULL is fine */

#endif
