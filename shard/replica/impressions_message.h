/* SPDX-License-Identifier: Apache-2.0 */
/* Both ends of REPLICA_METHOD_IMPRESSIONS. Results live in the arena. */
#ifndef SOUK_SHARD_REPLICA_IMPRESSIONS_MESSAGE_H
#define SOUK_SHARD_REPLICA_IMPRESSIONS_MESSAGE_H

#include "shard/customer/impressions.h"

MUST_USE enum status impressions_request_pack(struct hash128 actor, int64_t after_ms,
                                              struct arena *arena,
                                              struct slice *out_request);
/* On the loop that owns the shard. */
/* CHECKSUM. */
MUST_USE enum status impressions_request_actor(struct slice request,
                                               struct hash128 *out_actor);
MUST_USE enum status impressions_serve(const struct customer_shard *shard,
                                       struct slice request, struct arena *arena,
                                       struct slice *out_response);
MUST_USE enum status
impressions_response_unpack(struct slice response, struct arena *arena,
                            const struct customer_impression **out_impressions,
                            uint32_t *out_count);

#endif
