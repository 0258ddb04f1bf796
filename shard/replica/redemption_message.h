/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Both ends of REPLICA_METHOD_PROMOTION_USES, _REDEMPTIONS and _BUYERS, which need feature level
 * 2. Results live in the arena. The *_serve functions run on the loop that owns the shard.
 */
#ifndef SOUK_SHARD_REPLICA_REDEMPTION_MESSAGE_H
#define SOUK_SHARD_REPLICA_REDEMPTION_MESSAGE_H

#include "shard/inventory/prices.h"
#include "shard/price/buyer.h"

struct customer_shard;
struct replica_query;

enum {
    REDEMPTION_ID_BYTES = 32,
    REDEMPTION_PAGE_MAX = 1000,
};

struct uses_query {
    const uint64_t *keys;
    uint32_t key_count;
    const struct buyer_keys *buyer;
    const struct inventory_hold_id *replaced;
    uint32_t replaced_count;
    bool stripes; /* redemption_striped_uses, of any shard */
    const uint64_t
        *codes; /* of each key, the id of a single-use code or 0; may be NULL */
};
MUST_USE enum status uses_request_pack(const struct uses_query *query,
                                       struct arena *arena,
                                       struct replica_query *out_query);
MUST_USE enum status uses_serve(const struct inventory *inventory, struct slice request,
                                struct arena *arena, struct slice *out_response);
MUST_USE enum status uses_response_unpack(struct slice response, struct arena *arena,
                                          uint32_t key_count,
                                          struct promotion_uses *out_uses);

void redemption_id_encode(const struct redemption_id *id,
                          uint8_t out[REDEMPTION_ID_BYTES]);
/* All zero unless there are REDEMPTION_ID_BYTES. */
struct redemption_id redemption_id_decode(struct slice bytes);

struct redemption_page {
    struct redemption *found;
    uint32_t count;
    bool more;           /* then there is at least one */
    uint64_t total_uses; /* of the query's promotion */
    uint64_t total_units;
};
MUST_USE enum status redemptions_request_pack(const struct redemption_query *query,
                                              struct arena *arena,
                                              struct replica_query *out_query);
MUST_USE enum status redemptions_serve(const struct inventory *inventory,
                                       struct slice request, struct arena *arena,
                                       struct slice *out_response);
MUST_USE enum status redemptions_response_unpack(struct slice response,
                                                 struct arena *arena,
                                                 struct redemption_page *out_page);

/* At most REDEMPTION_PAGE_MAX buyers, all of one customer shard. */
MUST_USE enum status buyers_request_pack(const struct hash128 *buyers, uint32_t count,
                                         struct arena *arena,
                                         struct replica_query *out_query);
MUST_USE enum status buyers_serve(const struct customer_shard *shard,
                                  struct slice request, struct arena *arena,
                                  struct slice *out_response);
MUST_USE enum status buyers_response_unpack(struct slice response, struct arena *arena,
                                            uint32_t count,
                                            struct slice *out_customer_ids);

/* REPLICA_METHOD_BUYER_KEYS, at level 3. */
MUST_USE enum status buyer_keys_request_pack(struct hash128 customer, struct arena *arena,
                                             struct replica_query *out_query);
MUST_USE enum status buyer_keys_serve(const struct customer_shard *shard,
                                      struct slice request, struct arena *arena,
                                      struct slice *out_response);
MUST_USE enum status buyer_keys_response_unpack(struct slice response,
                                                struct arena *arena,
                                                struct buyer_keys *out_keys);

#endif
