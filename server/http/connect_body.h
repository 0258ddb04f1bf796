/* SPDX-License-Identifier: Apache-2.0 */
/* Messages and errors in the Connect protocol (connectrpc.com/docs/protocol). Any thread. */
#ifndef SOUK_SERVER_HTTP_CONNECT_BODY_H
#define SOUK_SERVER_HTTP_CONNECT_BODY_H

#include "proto/rpc/rpc_inlet.h"

enum {
    /* A parsed value takes up to a hundred times its text, so bytes alone do not limit memory. */
    CONNECT_JSON_VALUES_MAX = 200000,
};

/* Replaces JSON by the packed message. An empty body is the empty message. */
MUST_USE enum status connect_body_from_json(const ProtobufCMessageDescriptor *descriptor,
                                            struct buffer *body, struct problem *problem);
/* Appends a packed message as JSON. INTERNAL if it is malformed. */
MUST_USE enum status connect_body_to_json(const ProtobufCMessageDescriptor *descriptor,
                                          struct slice packed, struct buffer *out,
                                          struct problem *problem);
/* Appends the error object of a result other than OK. Its first detail is an ErrorInfo. */
void connect_body_error(const struct rpc_result *result, struct buffer *out);

unsigned connect_http_status(enum status status);
bool connect_key_is_binary(struct slice key);
/* Appends base64 without padding, the form of binary headers and of error details. */
void connect_append_base64(struct buffer *out, struct slice bytes);

#endif
