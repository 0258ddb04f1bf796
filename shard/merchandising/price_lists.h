/* SPDX-License-Identifier: Apache-2.0 */
/* The document's price lists, and which of them a request gets. */
#ifndef SOUK_SHARD_MERCHANDISING_PRICE_LISTS_H
#define SOUK_SHARD_MERCHANDISING_PRICE_LISTS_H

#include "shard/inventory/price_book.h"
#include "shard/merchandising/targeting.h"

struct compiler;

enum {
    PRICE_SERIES_MAX = 256,
};

struct price_list {
    struct scope_list list;
    char *const *markets;
    size_t market_count;
    char *const *channels;
    size_t channel_count;
    struct targeting targeting; /* only its segments */
};

/* Shoppers who see the same public prices: those of one list in one market and channel. Promotions are
 * sampled for each, and stored in a SKU's history under its name. */
struct price_series {
    struct slice name;
    struct visit_context context;
};

struct price_lists {
    const struct price_list *all;
    uint32_t count;
    const struct price_series *series;
    uint32_t series_count;
    bool has_public;
};

/* Sets document->price_lists, unless there are none. */
MUST_USE enum status price_lists_compile(struct compiler *compiler);

/* The lists that the visit gets, with its segments as far as they are known. TOO_LARGE. */
MUST_USE enum status price_lists_scope(const struct visit *visit, struct arena *arena,
                                       struct price_scope *out);
/* Who the visit's shopper is to the price history. */
struct price_audience price_lists_audience(const struct visit *visit);
extern const enum fact audience_facts[AUDIENCE_FIELDS];

#endif
