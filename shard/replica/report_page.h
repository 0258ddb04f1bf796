/* SPDX-License-Identifier: Apache-2.0 */
/* Both ends of REPLICA_METHOD_REPORT, which needs feature level 2. Results live in the arena. */
#ifndef SOUK_SHARD_REPLICA_REPORT_PAGE_H
#define SOUK_SHARD_REPLICA_REPORT_PAGE_H

#include "shard/experiment/attribution.h"
#include "shard/experiment/exposure.h"
#include "shard/insight/facts.h"
#include "shard/replica/read_job.h"

struct replica_query;

enum {
    REPORT_EVENTS_MAX = 20000, /* read of one customer, most recently recorded first */
};

struct report_query {
    uint64_t first;   /* the lowest customer_hash that is wanted */
    int64_t start_ms; /* inclusive */
    int64_t end_ms;   /* exclusive */
    int64_t window_ms;
    struct slice currency; /* purchases in another one are left out; empty: none is */
    bool by_placement;
    uint32_t *tags;     /* of the placements; any other tag is placement `tag_count` */
    uint32_t tag_count; /* below ATTRIBUTION_PLACEMENTS_MAX */
    bool items;
    uint32_t facts_wants; /* as of facts_ms; 0: none */
    int64_t facts_ms;
};

struct report_placement {
    uint32_t placement;
    struct attribution_sums sums;
};

struct report_item {
    struct slice sku_id;
    enum exposure_count what;
};

struct report_customer {
    uint64_t hash;
    struct attribution_sums total;
    struct report_placement *placements;
    size_t placement_count;
    struct report_item *items;
    size_t item_count;
    struct slice facts; /* for facts_response_unpack */
};

/* The customers in [query.first, last] who have an event in the period and have withdrawn no
 * consent. The work per page is bounded, so there may be none. */
struct report_page {
    struct report_customer *customers;
    size_t count;
    uint64_t last;
    const struct slice
        *currencies; /* of the purchases that were counted; at most two are told */
    size_t currency_count;
    uint32_t truncated; /* customers with more than REPORT_EVENTS_MAX events */
};

MUST_USE enum status report_page_request(const struct report_query *query,
                                         struct arena *arena,
                                         struct replica_query *out_query);
/* On the loop that owns the shard. */
MUST_USE enum status report_page_serve(const struct customer_shard *shard,
                                       struct slice request, struct read_result *result);
MUST_USE enum status report_page_read(const struct report_query *query,
                                      struct slice response, struct arena *arena,
                                      struct report_page *out_page);

#endif
