/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Both ends of REPLICA_METHOD_FACTS, which needs feature level 2. Results live in the arena.
 * activity.history does not travel.
 */
#ifndef SOUK_SHARD_REPLICA_FACTS_MESSAGE_H
#define SOUK_SHARD_REPLICA_FACTS_MESSAGE_H

#include "shard/insight/facts.h"
#include "shard/replica/read_job.h"

struct replica_query;

/* For the shard of customer_hash(query->customer). */
MUST_USE enum status facts_request_pack(const struct facts_query *query,
                                        struct arena *arena,
                                        struct replica_query *out_query);
MUST_USE enum status facts_response_unpack(struct slice response, struct arena *arena,
                                           struct facts *out_facts);

/* Customers with a profile and personalization consent. The work per page is bounded, so a
 * page may be short, or empty, and not the last. */
struct facts_page {
    struct facts *facts;
    uint32_t count;
    struct hash128 last; /* query->customer of the next page */
    bool complete;
};
/* Up to `count` (at least 1) customers after query->customer, or from the start for 0. */
MUST_USE enum status facts_page_request_pack(const struct facts_query *query,
                                             uint32_t count, struct arena *arena,
                                             struct replica_query *out_query);
MUST_USE enum status facts_page_unpack(struct slice response, struct arena *arena,
                                       struct facts_page *out_page);

/* On the loop that owns the shard. */
MUST_USE enum status facts_serve(const struct customer_shard *shard,
                                 struct facts_cache *cache, struct slice request,
                                 struct read_result *result);
/* The response to a request for these facts. */
MUST_USE enum status facts_response_pack(const struct facts *facts, struct arena *arena,
                                         struct slice *out_response);

#endif
