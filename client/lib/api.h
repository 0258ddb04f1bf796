/* SPDX-License-Identifier: Apache-2.0 */
/* The RPCs of the public API, by name. Any thread. */
#ifndef SOUK_CLIENT_LIB_API_H
#define SOUK_CLIENT_LIB_API_H

#include "client/include/souk/json.h"
#include "proto/rpc/rpc_method.h"

/* The services of each public .proto file; both levels end with NULL. The build generates
 * this list, so a new file, service or RPC needs no entry by hand. */
extern const struct rpc_service *const *const api_files[];

struct api_method {
    const struct rpc_service *service;
    const struct rpc_method *rpc;
};

/* Looks `name` up as souk_method_find does. */
enum souk_code api_find(const char *name, struct api_method *out_method,
                        struct souk_error *out_error);
/* "AdjustStock". */
const char *api_short_name(const struct rpc_method *rpc);
bool api_client_streams(const struct rpc_method *rpc);

#endif
