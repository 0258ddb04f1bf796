/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One watch, of stock, holds or triggers: what is there, then every change of it. A part of it per
 * shard asks for a page of the feed whenever the shard has applied something, or at intervals
 * (watch_kind.poll_us), and sends it.
 * Nothing is kept for a watcher: a page that
 * finds no room is asked for again once there is some, and who makes none is sent away.
 *
 *     SNAPSHOT --last page---> \
 *     TAIL --where it ends-->   (all parts) --> CHANGES
 *     a token's place ------>  /
 */
#ifndef SOUK_SERVER_SERVICE_WATCH_RUN_H
#define SOUK_SERVER_SERVICE_WATCH_RUN_H

#include "proto/rpc/rpc_stream.h"
#include "proto/souk/v1/hold.pb-c.h"
#include "proto/souk/v1/stock.pb-c.h"

void watch_run_writable(struct rpc_stream *stream, void *user);
void watch_run_draining(struct rpc_stream *stream, void *user);
void watch_run_done(struct rpc_stream *stream, const struct rpc_status *status,
                    void *user);
/* The events of such a stream, for its RPC_STREAM. */
#define WATCH_RUN_EVENTS                                                                 \
    {                                                                                    \
        .writable = watch_run_writable, .draining = watch_run_draining,                  \
        .done = watch_run_done                                                           \
    }

#endif
