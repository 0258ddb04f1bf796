/* SPDX-License-Identifier: Apache-2.0 */
/* Both ends of REPLICA_METHOD_TIMELINE (feature level 3): one actor's share of a page of a timeline. */
#ifndef SOUK_SHARD_REPLICA_TIMELINE_MESSAGE_H
#define SOUK_SHARD_REPLICA_TIMELINE_MESSAGE_H

#include "shard/customer/orders.h"
#include "shard/inventory/prices.h"
#include "shard/replica/read_job.h"

struct replica_query;

enum {
    TIMELINE_PAGE_MAX = ORDERS_PAGE_MAX,
    TIMELINE_PERIODS_MAX = 256,
    TIMELINE_IMPRESSIONS_MAX = 100000, /* the newest of an actor are read */
    TIMELINE_ANSWER_SKUS_MAX = 100,
};

/* All entries are ordered as redemptions are: by time, by an id of 128 bits and by a key. */
static inline struct redemption_id timeline_place(int64_t at_ms, struct hash128 id,
                                                  uint64_t key)
{
    return (struct redemption_id){at_ms > 0 ? at_ms : 1, {id.high, id.low}, key};
}

/* Its key puts it before the discounts of its hold. */
static inline struct redemption_id timeline_order_place(const struct order_place *order)
{
    return timeline_place(order->placed_ms, order->hold_id, UINT64_MAX);
}

/* Every place follows a zeroed one. */
static inline bool timeline_follows(const struct redemption_id *place,
                                    const struct redemption_id *after)
{
    return after->create_ms == 0 || redemption_id_compare(place, after) > 0;
}

struct timeline_period {
    int64_t start_ms;
    int64_t end_ms;
    int64_t first_ms; /* out: of the actor's first event in it; 0: none */
};

struct timeline_query {
    struct hash128 actor;
    struct redemption_id after;
    uint32_t count; /* of orders, and of answers */
    struct timeline_period *periods;
    uint32_t period_count;
};

struct timeline_answer {
    int64_t shown_ms;
    struct hash128 answer_id;
    struct slice *sku_ids;
    uint32_t sku_count;
};

static inline struct redemption_id
timeline_answer_place(const struct timeline_answer *answer, struct hash128 actor)
{
    return timeline_place(answer->shown_ms, answer->answer_id, actor.low);
}

struct timeline_share {
    struct order_place *orders;
    uint32_t order_count;
    struct timeline_answer *answers;
    uint32_t answer_count;
    struct timeline_period *periods; /* those of the query; none without consent */
    uint32_t period_count;
    uint64_t variant_key;
    struct hash128 buyer; /* shard/price/buyer.h; zero without a profile */
};

MUST_USE enum status timeline_request_pack(const struct timeline_query *query,
                                           struct arena *arena,
                                           struct replica_query *out_query);
MUST_USE enum status timeline_serve(const struct customer_shard *shard,
                                    struct slice request, struct read_result *result);
MUST_USE enum status timeline_share_unpack(struct slice response, struct arena *arena,
                                           struct timeline_share *out_share);

#endif
