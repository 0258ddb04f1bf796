/* SPDX-License-Identifier: Apache-2.0 */
/* Reads a batch of candidates from their owners: the SKU and its live stock. Kits take a
 * second round, for their parts. */
#ifndef SOUK_SERVER_PIPELINE_STOCK_H
#define SOUK_SERVER_PIPELINE_STOCK_H

#include "server/pipeline/candidates.h"
#include "server/pipeline/references.h"

struct stock_item {
    uint64_t sku_hash;
    struct candidate candidate;                 /* no item for a reference */
    const struct inventory_availability *stock; /* NULL: the owner did not reply */
    const struct inventory_sku *sku;            /* NULL: unknown */
    const struct recommend_reply *reply;
    unsigned shard;
    bool sellable; /* as the request's stock mode defines it */
    bool fetched;  /* for a rule or preference; it has no place in the queue */
};

/* The references, if this batch has them, the candidates, their alternates, and then the fetched ones. */
struct stock_batch {
    struct stock_item *items;
    uint32_t reference_count;
    uint32_t count;
};

struct stage_stock {
    const struct candidate_batch *batch;
    const struct stage_targeting *targeting;
    const struct stage_references *references;
    const struct stage_candidates *candidates;

    struct stock_batch current;
    struct stock_batch first;
    uint32_t batch_count;
    uint32_t read_before; /* items of the batch that an earlier round has read */
    const struct inventory_availability *
        *parts; /* of the batch's kits; NULL in the first round */
};

/* NULL if the SKU is no reference that has been requested. */
const struct stock_item *stock_reference(const struct stage_stock *stock,
                                         uint64_t sku_hash);

/* Whether the item is listed after all that are in stock, whatever the rules say. */
static inline bool stock_comes_last(const struct recommend_plan *plan,
                                    const struct stock_item *item)
{
    return plan->listing.sold_out_last && item->stock != NULL && !item->stock->sellable;
}

#endif
