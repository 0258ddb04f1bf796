/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A quote signs what is left of a limit per customer, over the accounts that were merged by then. Its token
 * names those accounts, and expires when they change.
 */
#ifndef SOUK_SERVER_SERVICE_PRICE_QUOTE_ACCOUNTS_H
#define SOUK_SERVER_SERVICE_PRICE_QUOTE_ACCOUNTS_H

#include "server/service/call/scatter.h"
#include "shard/inventory/command.h"
#include "shard/price/buyer.h"

enum {
    QUOTE_ACCOUNTS_BYTES = 24,
};

/* The customer's pseudonym, and a digest of the accounts that were merged into theirs. */
void quote_accounts_encode(struct hash128 customer, const struct buyer_keys *keys,
                           uint8_t out[static QUOTE_ACCOUNTS_BYTES]);
/* Whether the command has a quote whose accounts are yet to be compared. */
bool quote_accounts_pending(const struct inventory_command *command);
/* Compares them, and expires the command's quote if they have changed; a retry then still gets its first
 * outcome. `done` runs once, on any thread. */
void quote_accounts_check(const struct edge *edge, struct inventory_command *command,
                          void (*done)(void *user, enum status status), void *user);

#endif
