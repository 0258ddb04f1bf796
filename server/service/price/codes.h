/* SPDX-License-Identifier: Apache-2.0 */
/* Signs and checks promotion codes (shard/price/code.h). Any thread. */
#ifndef SOUK_SERVER_SERVICE_PRICE_CODES_H
#define SOUK_SERVER_SERVICE_PRICE_CODES_H

#include "proto/souk/v1/price.pb-c.h"
#include "server/service/convert/reply_trigger.h"
#include "server/service/price/price_run.h"
#include "shard/merchandising/promotion_codes.h"

enum {
    QUOTE_CODES_MAX = 8,
};

/* The node's count of unknown codes. */
struct code_limiter *code_limiter_new(void);
void code_limiter_free(struct code_limiter *limiter);

/* A single-use code of the promotion that has this prefix. `customer` is a pseudonym, or NULL. */
struct code_order {
    const struct merchandising *document;
    const struct promotion_code *prefix;
    uint64_t serial; /* its low CODE_SERIAL_BITS count */
    uint32_t day;
    const struct hash128 *customer;
};
void code_issue(const struct service *service, const struct code_order *order,
                char out[static CODE_TEXT_BYTES]);

/* Adds its code to each trigger's message, if the document has one for its kind. */
void codes_attach(const struct service *service, const struct trigger_feed_page *page,
                  struct reply *reply, Souk__V1__Trigger **messages);

/* A code that a shopper has entered. */
struct entered_code {
    Souk__V1__CodeStatus status; /* NOT_APPLICABLE, if it opens promotions */
    struct promotion_set promotions;
    char text[CODE_TEXT_BYTES];
    uint64_t id;
    int64_t wait_ms; /* before the quote may respond */
    bool tied;       /* to a customer */
};

struct code_shopper {
    const struct hash128 *named; /* the pseudonym of the request's own id, or NULL */
    struct slice address;
};

/* Of a code in the form of code_normalize. */
struct hash128 code_imported_id(const struct service *service, const char *text);
/* Adds a read of the code to the run's round. NULL: it cannot be an imported one. */
const struct shard_request *code_ask(struct price_run *run, const char *text);
/* The run has its visit, and its buyer if it is a customer's. `read` is that of code_ask. */
void code_enter(const struct price_run *run, const struct code_shopper *shopper,
                const char *text, const struct shard_request *read,
                struct entered_code *out);
/* After the run. */
Souk__V1__CodeResult *code_result(const struct price_run *run,
                                  const struct entered_code *code, struct reply *reply);

#endif
