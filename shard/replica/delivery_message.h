/* SPDX-License-Identifier: Apache-2.0 */
/* REPLICA_METHOD_DELIVERIES and REPLICA_METHOD_PROMISES (souk/internal/v1/delivery.proto). */
#ifndef SOUK_SHARD_REPLICA_DELIVERY_MESSAGE_H
#define SOUK_SHARD_REPLICA_DELIVERY_MESSAGE_H

#include "shard/inventory/delivery.h"
#include "shard/replica/work.h"

MUST_USE enum status deliveries_request_pack(const struct delivery_query *query,
                                             struct arena *arena,
                                             struct replica_query *out_query);
MUST_USE enum status deliveries_response_unpack(struct slice response,
                                                struct arena *arena,
                                                struct delivery_page *out);
MUST_USE enum status deliveries_serve(const struct inventory *inventory,
                                      struct slice request, struct arena *arena,
                                      struct slice *out_response);

/* The request and the response are a HoldPromises. */
MUST_USE enum status promises_serve(const struct inventory *inventory,
                                    struct slice request, int64_t now_ms,
                                    struct arena *arena, struct slice *out_response);

#endif
