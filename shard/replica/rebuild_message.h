/* SPDX-License-Identifier: Apache-2.0 */
/* REPLICA_METHOD_REBUILD_STATUS: what a customer shard has evicted, and how far its rebuild is. */
#ifndef SOUK_SHARD_REPLICA_REBUILD_MESSAGE_H
#define SOUK_SHARD_REPLICA_REBUILD_MESSAGE_H

#include "shard/customer/customer.h"

/* Packs a RebuildStatus. TOO_LARGE. */
MUST_USE enum status rebuild_status_serve(const struct customer_shard *shard,
                                          struct arena *arena,
                                          struct slice *out_response);

#endif
