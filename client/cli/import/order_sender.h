/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps several RecordOrder calls in flight, with retries. One thread uses it, and gets the results. */
#ifndef SOUK_CLIENT_CLI_IMPORT_ORDER_SENDER_H
#define SOUK_CLIENT_CLI_IMPORT_ORDER_SENDER_H

#include "client/cli/import/order_join.h"
#include "client/include/souk/souk.h"

enum order_outcome {
    ORDER_CREATED,
    ORDER_UPDATED,
    ORDER_IGNORED,
    ORDER_REJECTED,
    ORDER_OUTCOMES,
};

struct order_result {
    uint64_t tag;
    enum order_outcome outcome;
    const json_t *response; /* unless it is rejected; it lacks `order` */
    const char *reason;     /* if it is rejected, as is the next */
    const char *message;
};

struct order_sender_options {
    struct souk_client *client;
    int64_t outage_ms;
    bool compare_only;
    bool compare_stock; /* these three are as in RecordOrderRequest */
    bool overwrite;
    bool stock_included;
    /* An order waits for earlier ones with open units of the same SKU, so that those get the stock. */
    bool ordered;
    /* An ignored order is rejected if Souk has the same version with other content. */
    bool reject_conflicts;
    void (*on_result)(void *context, const struct order_result *result);
    void *context;
};

struct order_sender;

struct order_sender *order_sender_new(const struct order_sender_options *options);
/* Copies the order. Returns false once a call has failed through no fault of its order. */
bool order_sender_add(struct order_sender *sender, const struct joined_order *order,
                      uint64_t tag);
/* Waits for all calls, frees the sender, and returns that failure. */
enum souk_code order_sender_finish(struct order_sender *sender,
                                   struct souk_error *out_error);

#endif
