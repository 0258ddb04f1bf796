/* SPDX-License-Identifier: Apache-2.0 */
/* The types of ORDERS, ORDER_BUYERS and TIMELINE, which need feature level 3. */
#ifndef SOUK_SHARD_QUERY_ORDERS_H
#define SOUK_SHARD_QUERY_ORDERS_H

#include "shard/customer/orders.h"
#include "shard/inventory/prices.h"

enum {
    ORDER_BUYERS_MAX = 1000,
    TIMELINE_PAGE_MAX = ORDERS_PAGE_MAX,
    TIMELINE_PERIODS_MAX = 256,
    TIMELINE_IMPRESSIONS_MAX = 100000, /* the newest of an actor are read */
    TIMELINE_ANSWER_SKUS_MAX = 100,
};

struct order_list_query {
    struct hash128 actor;
    struct order_place after;
    uint32_t count;
};

struct order_places {
    const struct order_place *places;
    uint32_t count;
};

struct order_buyer {
    uint32_t index;
    struct hash128 actor;
    struct slice sealed_id;
    struct slice customer_id;
    struct hash128 owner;
    struct slice profile_id;
};

struct order_buyers {
    struct order_buyer *buyers;
    uint32_t count;
};

/* Timeline entries are ordered as redemptions are: by time, by an id of 128 bits and by a key. */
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

#endif
