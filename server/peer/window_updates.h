/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Saves the packet that gRPC 1.51 sends back for every message of a stream.
 *
 * Whenever a reader asks for the next message, C-core writes an HTTP/2 WINDOW_UPDATE at once, however
 * much of the window is left, and wakes the other node with it. That doubles the packets between
 * nodes. C-core has no setting for it, so this module defines sendmsg for the whole program and adds
 * MSG_MORE to those writes. The kernel then sends them with the connection's next data, or after
 * 200 ms. Any thread.
 */
#ifndef SOUK_SERVER_PEER_WINDOW_UPDATES_H
#define SOUK_SERVER_PEER_WINDOW_UPDATES_H

#include "proto/rpc/rpc_stream.h"

/* rpc_stream_set_frequent. Calling it through here also links this module's sendmsg into the program. */
void window_updates_delay(struct rpc_stream *stream);

#endif
