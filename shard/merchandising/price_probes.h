/* SPDX-License-Identifier: Apache-2.0 */
/* The requests that the price sampler makes, so that it sees every price that the public can pay. */
#ifndef SOUK_SHARD_MERCHANDISING_PRICE_PROBES_H
#define SOUK_SHARD_MERCHANDISING_PRICE_PROBES_H

#include "shard/merchandising/price_lists.h"
#include "shard/merchandising/promotion_set.h"

enum probe_kind {
    PROBE_SERIES, /* a visitor of one series; the probes up to the next such one are variations of it */
    PROBE_CONTEXT, /* in a context that opens further promotions */
    PROBE_SIGNED_IN, /* as the probe before it, with limits per customer and amounts off the order */
    PROBE_ANY_CONTEXT, /* likewise, whatever promotions ask of the context; for too many contexts */
};

struct price_probe {
    enum probe_kind kind;
    const struct price_series *series;
    struct visit_context context;
    struct price_audience audience;
    struct promotion_set withheld;
};

/* Appends them to `probes`. They borrow from the document and the series. */
void price_probes_list(const struct merchandising *document,
                       const struct price_series *series, uint32_t series_count,
                       int64_t now_ms, struct buffer *probes);

#endif
