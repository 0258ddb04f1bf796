/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Checks the request line and headers of a unary call in the Connect protocol
 * (connectrpc.com/docs/protocol). Pure.
 */
#ifndef SOUK_SERVER_HTTP_CONNECT_HEAD_H
#define SOUK_SERVER_HTTP_CONNECT_HEAD_H

#include "proto/rpc/rpc_inlet.h"

#define CONNECT_TYPE_JSON  "application/json"
#define CONNECT_TYPE_PROTO "application/proto"

struct connect_head {
    const char *verb;
    const struct rpc_method *method;     /* of the path; NULL: there is none */
    const struct rpc_metadatum *headers; /* from connect_header_copy */
    size_t header_count;
    const char *hosts;  /* as for http_host_allowed; NULL: every Host is accepted */
    bool origin_listed; /* by a publishable key */
};

struct connect_call {
    bool preflight; /* of a browser; it is no call */
    bool json;
    int64_t timeout_ms; /* 0: none */
};

/* Copies a header into an arena without a limit: its key in lower case, its value followed by a
 * NUL, and decoded if the key ends in "-bin". INVALID if that value is not base64. */
MUST_USE enum status connect_header_copy(struct rpc_metadatum raw, struct arena *arena,
                                         struct rpc_metadatum *out_header,
                                         struct problem *problem);

/* Returns 0 for an acceptable call; else the HTTP status of the refusal in `problem`. */
unsigned connect_head_check(const struct connect_head *head,
                            struct connect_call *out_call, struct problem *problem);

#endif
