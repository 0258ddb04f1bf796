/* SPDX-License-Identifier: Apache-2.0 */
/* The shards' end of souk/internal/v1/review.proto. On the loop that owns the shard. */
#ifndef SOUK_SHARD_REPLICA_REVIEW_PAGE_H
#define SOUK_SHARD_REPLICA_REVIEW_PAGE_H

#include "shard/replica/read_job.h"

struct customer_shard;
struct inventory;

MUST_USE enum status review_skus_serve(const struct inventory *inventory,
                                       struct slice request, struct arena *arena,
                                       struct slice *out_response);
/* Leaves out whoever has withdrawn a consent. */
MUST_USE enum status review_interest_serve(const struct customer_shard *shard,
                                           struct slice request,
                                           struct read_result *result);

#endif
