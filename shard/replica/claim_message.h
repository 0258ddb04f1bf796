/* SPDX-License-Identifier: Apache-2.0 */
/* The reads of shard/inventory/orphan.h between nodes. Any thread but for claims_serve. */
#ifndef SOUK_SHARD_REPLICA_CLAIM_MESSAGE_H
#define SOUK_SHARD_REPLICA_CLAIM_MESSAGE_H

#include "shard/inventory/orphan.h"
#include "shard/replica/work.h"

struct claim_page {
    struct inventory_claim *claims;
    uint32_t count;
    struct claim_cursor cursor;
};

/* `method` is one of REPLICA_METHOD_CLAIMS_*. */
MUST_USE enum status claims_request_pack(enum replica_method method,
                                         const struct claim_page *page,
                                         struct arena *arena,
                                         struct replica_query *out_query);
MUST_USE enum status claims_serve(const struct inventory *inventory,
                                  const struct replica_message_query *query,
                                  struct arena *arena, struct slice *out_response);
/* A request or a response; the page lives in the arena. */
MUST_USE enum status claims_unpack(struct slice bytes, struct arena *arena,
                                   struct claim_page *out_page);

#endif
