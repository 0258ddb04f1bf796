/* SPDX-License-Identifier: Apache-2.0 */
/* One page of redemptions, newest first, merged from the SKU shards. For a call or a stream. */
#ifndef SOUK_SERVER_SERVICE_PRICE_REDEMPTION_READ_H
#define SOUK_SERVER_SERVICE_PRICE_REDEMPTION_READ_H

#include "proto/souk/v1/price.pb-c.h"
#include "server/service/call/scatter.h"
#include "server/service/convert/reply.h"
#include "shard/query/sku_types.h"

struct redemption_read {
    /* In. The caller initializes the scatter, which holds the page. */
    struct scatter scatter;
    struct redemption_query query;
    struct buyer_keys keys; /* of them, the merged ones are read beside query.buyer */
    /* Out. */
    enum status status;
    struct redemption_page page;

    void (*done)(struct redemption_read *read);
    struct redemption_asking {
        const struct redemption_read *read;
        struct hash128 buyer;
    } asking[1 + PERSONA_ACCOUNTS_MAX];
};

/* `done` runs once, on any thread, perhaps before this returns. */
void redemption_read_start(struct redemption_read *read,
                           void (*done)(struct redemption_read *read));

/* `customer_id` is empty if no profile has the buyer's key. NULL if the reply has failed. */
Souk__V1__Redemption *redemption_reply(struct reply *reply,
                                       const struct redemption *found,
                                       struct slice customer_id);

#endif
