/* SPDX-License-Identifier: Apache-2.0 */
/* One page of redemptions, newest first, merged from the SKU shards. For a call or a stream. */
#ifndef SOUK_SERVER_SERVICE_PRICE_REDEMPTION_READ_H
#define SOUK_SERVER_SERVICE_PRICE_REDEMPTION_READ_H

#include "proto/souk/v1/price.pb-c.h"
#include "server/service/call/scatter.h"
#include "server/service/convert/reply.h"
#include "server/service/persona/persona_read.h"
#include "shard/query/sku_types.h"

struct redemption_read {
    /* In. The caller initializes the scatter, which holds the page. */
    struct scatter scatter;
    struct redemption_query query;
    struct buyer_keys keys; /* of them, the merged ones are read beside query.buyer */
    /* Not NULL: the page is that person's, even without a query.buyer, and includes their orders that were quoted for a guest. */
    const struct persona_read *person;
    /* Out. */
    enum status status;
    struct redemption_page page;

    void (*done)(struct redemption_read *read);
    struct redemption_asking {
        const struct redemption_read *read;
        struct hash128 buyer;
        uint32_t first_order;
        uint32_t order_count;
    } asking[1 + PERSONA_ACCOUNTS_MAX];
    struct inventory_hold_id *orders;     /* of the person */
    const struct persona_member **buyers; /* of each of those; NULL: the customer */
    uint32_t order_count;
};

/* `done` runs once, on any thread, perhaps before this returns. */
void redemption_read_start(struct redemption_read *read,
                           void (*done)(struct redemption_read *read));

/* The member of the person who has placed a listed order; NULL: the customer. */
const struct persona_member *redemption_read_buyer(const struct redemption_read *read,
                                                   struct inventory_hold_id order);

/* `customer_id` is empty if no profile has the buyer's key. NULL if the reply has failed. */
Souk__V1__Redemption *redemption_reply(struct reply *reply,
                                       const struct redemption *found,
                                       struct slice customer_id);

#endif
