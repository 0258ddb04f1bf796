/* SPDX-License-Identifier: Apache-2.0 */
/* For the upsell placement, builds the filter that the first seed implies: the same category, and a
 * higher price of at most twice its own. */
#ifndef SOUK_SERVER_PIPELINE_UPSELL_H
#define SOUK_SERVER_PIPELINE_UPSELL_H

#include "server/pipeline/stock.h"

struct stage_upsell {
    const struct stage_seeds *seeds;
    const struct stage_stock *stock;

    const struct filter *filter; /* NULL: none */
    struct slice text;
    bool impossible;   /* no seed has a price, so nothing is an upsell */
    bool only_similar; /* the seed has no category, so no fallback is like it */
};

/* Of a SKU that was read. A reference is not tested for similarity, since it has no candidate. */
bool upsell_admits(const struct stage_upsell *upsell, const struct stock_item *item);

#endif
