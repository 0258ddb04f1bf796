/* SPDX-License-Identifier: Apache-2.0 */
/* A request message from JSON, with the idempotency keys that it lacks. Any thread. */
#ifndef SOUK_CLIENT_LIB_JSON_REQUEST_H
#define SOUK_CLIENT_LIB_JSON_REQUEST_H

#include "client/lib/api.h"
#include "shard/base/arena.h"

struct json_request {
    ProtobufCMessage *message;
    /* The key that repeats the request safely; NULL if the request is not a write. */
    const char *request_id;
};

/* Builds the request in `arena`, which must have no limit. */
enum souk_code json_request_build(struct souk_client *client,
                                  const struct rpc_method *rpc,
                                  const struct souk_json_request *input,
                                  struct arena *arena, struct json_request *out_request,
                                  struct souk_error *out_error);

#endif
