/* SPDX-License-Identifier: Apache-2.0 */
/* Orders between shards and in queries: shard/customer/orders.h as commands and buyer.proto. */
#ifndef SOUK_SHARD_REPLICA_ORDER_MESSAGE_H
#define SOUK_SHARD_REPLICA_ORDER_MESSAGE_H

#include "shard/customer/orders.h"

struct inventory;
struct replica_parcel;

/* The next report of a SKU shard, and the next acknowledgement of a customer shard. */
bool order_take_report(struct inventory *inventory, uint64_t now_us,
                       struct arena *scratch, struct replica_parcel *out_parcel);
bool order_take_ack(struct customer_shard *shard, struct arena *scratch,
                    struct replica_parcel *out_parcel);

MUST_USE enum status order_list_serve(const struct customer_shard *shard,
                                      struct slice request, struct arena *arena,
                                      struct slice *out_response);
MUST_USE enum status order_buyers_serve(const struct customer_shard *shard,
                                        struct slice request, struct arena *arena,
                                        struct slice *out_response);

#endif
