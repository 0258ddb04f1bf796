/* SPDX-License-Identifier: Apache-2.0 */
/* The document's promotions, and which of them prices an item. A set of promotions is a uint64_t
 * whose bit i stands for the document's promotion i. */
#ifndef SOUK_SHARD_MERCHANDISING_PROMOTIONS_H
#define SOUK_SHARD_MERCHANDISING_PROMOTIONS_H

#include "shard/merchandising/targeting.h"
#include "shard/price/discount.h"

struct compiler;

enum {
    PROMOTIONS_MAX = 64,
};

struct promotion {
    const char *name;
    const char *description;
    const char *why; /* its discount and conditions, in words */
    struct discount discount;
    const struct filter *items;
    struct targeting targeting;
    uint64_t limit_total; /* 0: unlimited */
    uint64_t limit_per_customer;
};

struct promotions {
    uint32_t count;
    uint64_t limited;      /* by either limit */
    uint64_t per_customer; /* those with a limit per customer */
    struct promotion all[];
};

/* Sets document->promotions, unless there are none. */
MUST_USE enum status promotions_compile(struct compiler *compiler);

/* Those whose schedule, segments and condition hold. A limit per customer needs a customer. */
uint64_t promotions_open(const struct promotions *promotions, const struct visit *visit,
                         bool is_customer);

struct offer {
    const struct promotion *promotion; /* NULL: the list price stands */
    struct discounted discounted;
    uint64_t matching; /* all that would lower the price */
};

/* The lowest price that one of `open` gives. A tie goes to a promotion that is not personalized,
 * then to the first. The visit has the item's stock. */
struct offer promotions_best(const struct promotions *promotions, uint64_t open,
                             const struct visit *visit, const struct inventory_sku *sku);
/* The same among promotions whose conditions are known to hold. */
struct offer promotions_best_of(const struct promotions *promotions, uint64_t matching,
                                const struct inventory_sku *sku);

#endif
