/* SPDX-License-Identifier: Apache-2.0 */
/* Authorization, rate limits and auditing of a node's clients. Any thread. */
#ifndef SOUK_SERVER_ACCESS_ACCESS_H
#define SOUK_SERVER_ACCESS_ACCESS_H

#include "proto/rpc/rpc_guard.h"
#include "shard/base/setting.h"

struct access;

/* Checks the settings and the files that they name. `settings` outlives the result. */
MUST_USE enum status access_open(const struct settings *settings,
                                 struct access **out_access, struct problem *problem);
/* After the server that it guards has stopped. NULL is fine. */
void access_close(struct access *access);
const struct rpc_guard *access_guard(const struct access *access);

#endif
