/* SPDX-License-Identifier: Apache-2.0 */
/* The state of one QuotePrices call. Private to this directory. */
#ifndef SOUK_SERVER_SERVICE_PRICE_QUOTE_H
#define SOUK_SERVER_SERVICE_PRICE_QUOTE_H

#include "proto/souk/v1/price.grpc-c.h"
#include "server/service/call/service_private.h"
#include "server/service/price/codes.h"
#include "shard/inventory/price_book.h"
#include "shard/query/customer_types.h"

struct quote {
    struct edge edge;
    struct price_run run; /* its document is pinned */
    const Souk__V1__QuotePricesRequest *request;
    struct visit visit;
    struct visit_context context;
    bool has_actor;
    struct hash128 named; /* the pseudonym of the request's own id */
    struct slice address;
    bool totals;
    /* Of each line of the run. */
    struct slice *sku_ids;
    uint64_t *hashes;
    const struct inventory_sku **stored; /* before the request's prices are applied */
    const struct inventory_availability **stock;
    /* The lines whose SKUs the round reads: all, unless a shard's answer was too large. */
    uint32_t *asked;
    uint32_t asked_max;
    struct slice *location_ids;
    struct slice channel;
    struct inventory_hold_id replaced[INVENTORY_REPLACES_MAX];
    struct inventory_hold_id order_id;
    const struct inventory_hold *order; /* NULL: the request names none */
    struct shard_request *order_read;   /* NULL: not asked, as for the next two */
    struct shard_request *facts;
    struct shard_request *link;    /* of a visitor */
    struct shard_request *account; /* the facts of the customer whom that is linked to */
    struct shard_request *buyer;
    struct facts_query query;
    struct facts shopper;
    uint64_t variant_key; /* of the id in the request, also if its account was merged */
    uint64_t
        shopper_shard_down; /* the shard that kept the shopper from being read, or 0 */
    bool public_fallback;
    struct price_scope scope;
    struct entered_code *entered; /* of each code of the request */
    const struct shard_request *code_reads[QUOTE_CODES_MAX]; /* likewise; may be NULL */
    /* quote_compare.c */
    bool *at_public_price; /* of each line; NULL: none is */
    struct price_run *cheapest;
    unsigned attempts;
};

/* --- quote.c: the reads --------------------------------------------------------------------- */
void quote_fail(struct quote *quote, const struct problem *problem);

/* --- quote_request.c ------------------------------------------------------------------------ */
MUST_USE enum status quote_check(struct quote *quote, struct problem *problem);

/* --- quote_terms.c -------------------------------------------------------------------------- */
/* What a hold keeps of the request's context; nothing if that is empty. */
void quote_context_encode(const struct visit_context *context, struct buffer *out);
/* Once the order is read: gives the visit the order's context, wherever the request names none. */
void quote_follow_context(struct quote *quote);
/* Once the SKUs, the shopper and the order are read: sets the run's prices, codes and cart. */
MUST_USE enum status quote_set_terms(struct quote *quote, struct problem *problem);

/* Sets the list prices and the cart again. */
MUST_USE enum status quote_price_lines(struct quote *quote, struct problem *problem);

/* --- quote_compare.c ------------------------------------------------------------------------ */
/* After a run. True: a used code has given way to another of its promotion, and the run must start again. */
bool quote_try_next_codes(struct quote *quote);
/* After a run. True: it has other list prices, and must start again. False: it has the cheapest result. */
bool quote_try_public_prices(struct quote *quote);

/* --- quote_fallback.c ----------------------------------------------------------------------- */
/* If a read of the shopper in the last round found no quorum, goes on as for a stranger. */
void quote_note_outage(struct quote *quote);
/* After quote_set_terms. QUORUM_LOST if the shopper is unknown, matters, and the request needs them. */
MUST_USE enum status quote_check_fallback(struct quote *quote, struct problem *problem);

/* After the run: its status, unless the request accepts prices without the promotions whose uses are unknown. */
MUST_USE enum status quote_check_limits_read(struct quote *quote,
                                             struct problem *problem);

/* --- quote_bind.c --------------------------------------------------------------------------- */
/* After the run: sets the terms under which a hold gets each line's price. */
void quote_bind_lines(struct quote *quote);

/* --- quote_reply.c -------------------------------------------------------------------------- */
void quote_reply(struct quote *quote);

#endif
