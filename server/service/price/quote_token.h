/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A price list, signed like every token (keyring.h). Its body is the token of release 0.2: base64url
 * of be64 expire_ms, the prices (shard/inventory/prices.h), and 128 bits of HMAC-SHA-256 under the
 * pseudonym key. Any node accepts any node's token.
 *
 * From level 3, these may precede the prices, in this order:
 *
 *     u8 0xff, bytes sku_ids, bytes location_ids      struct quote_places
 *     u8 0xfe, bytes accounts                         quote_accounts.h
 *     u8 0xfd, bytes context                          level 4, as is the next
 *     u8 0xfc, be64 order_id (twice)
 */
#ifndef SOUK_SERVER_SERVICE_PRICE_QUOTE_TOKEN_H
#define SOUK_SERVER_SERVICE_PRICE_QUOTE_TOKEN_H

#include "server/service/service_state.h"
#include "shard/inventory/command.h"

/* The SKUs whose markdown is for the lots of these locations. Each is a run of `bytes`. */
struct quote_places {
    struct slice sku_ids; /* empty: the prices hold anywhere */
    struct slice location_ids;
};

/* Gives such a SKU's line the location, if there is only one. INVALID if the line has another. */
MUST_USE enum status quote_places_apply(const struct quote_places *places,
                                        struct slice sku_id, struct slice *location_id,
                                        struct problem *problem);

struct quote_token {
    struct slice prices;
    struct quote_places places;
    struct slice accounts; /* empty: it has no limit per customer */
    struct slice context;  /* for order_details.context */
    struct inventory_hold_id
        order_id; /* not {0, 0}: only this order may get its prices */
    int64_t expire_ms;
};

/* INVALID if the token is for another order. A new hold has the id {0, 0}. */
MUST_USE enum status quote_token_check_order(const struct quote_token *token,
                                             struct inventory_hold_id hold_id,
                                             struct problem *problem);

/* The signed bytes. The decoded token borrows from them, and they are longer than its time. */
void quote_token_encode(const struct quote_token *token, struct buffer *out);
struct quote_token quote_token_decode(struct slice bytes);

/* NULL past the arena's limit. */
char *quote_token_make(const struct service *service, const struct quote_token *token,
                       struct arena *arena);
/* An empty text gives an empty token. BAD_TOKEN if it was not made by this
 * cluster. Expiry is left to apply, so that a retry still gets the first outcome. A quote of a
 * retired secret has expired. */
MUST_USE enum status quote_token_read(const struct service *service, const char *text,
                                      struct arena *arena, struct quote_token *out,
                                      struct problem *problem);

#endif
