/* SPDX-License-Identifier: Apache-2.0 */
/* A shard call for threads that may wait: never a loop or an RPC worker. */
#ifndef SOUK_SERVER_NODE_BLOCKING_CALL_H
#define SOUK_SERVER_NODE_BLOCKING_CALL_H

#include "server/runtime/runtime.h"

/* Submits a copy of a call that has its arena, waits, and returns its status. The results are
 * in the answer or the outcomes that the call points to. */
MUST_USE enum status blocking_call(struct runtime *runtime, const struct shard_call *call,
                                   uint32_t timeout_ms);

#endif
