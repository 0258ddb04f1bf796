/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Passes one stream of another node on to a third, and the responses back, without reading the
 * frames. The third node checks the handshake and sees an ordinary stream, so it may be of any
 * release. A stream is relayed at most once. Each direction holds one message beyond its stream's
 * queue, and then stops reading.
 *
 * The functions are for the callbacks of the incoming stream.
 */
#ifndef SOUK_SERVER_PEER_RELAY_H
#define SOUK_SERVER_PEER_RELAY_H

#include "proto/rpc/rpc_stream.h"
#include "proto/souk/internal/v1/peer.pb-c.h"
#include "server/peer/peers.h"

struct relay;

/* `window` is that of `stream`. NULL: the handshake does not ask for it, or this node does not
 * reach its target. */
struct relay *relay_open(struct peers *peers, struct rpc_stream *stream, unsigned window,
                         const Souk__Internal__V1__Hello *hello);
void relay_message(struct relay *relay, const ProtobufCMessage *message);
void relay_writable(struct relay *relay);
/* The incoming stream has ended. NULL is fine. */
void relay_close(struct relay *relay);

#endif
