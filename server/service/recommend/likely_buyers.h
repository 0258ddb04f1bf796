/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One FindLikelyBuyers.
 *
 *     the SKU --> its related SKUs --> its variants --> all customers, page by page --> the best, one by one
 *
 * likely_buyers.c does the first two steps, the second as two recommendations. likely_buyers_scan.c
 * scores the customers' facts in a walk that follows splits. It then reads the
 * dismissals and preferences of the best, which facts lack. If too few of them pass, it scans again for
 * the next best. Each step of it runs in a job.
 */
#ifndef SOUK_SERVER_SERVICE_RECOMMEND_LIKELY_BUYERS_H
#define SOUK_SERVER_SERVICE_RECOMMEND_LIKELY_BUYERS_H

#include "server/coordinator/list_walk.h"
#include "server/service/call/shard_request.h"
#include "server/service/recommend/recommend_run.h"
#include "shard/base/identifier.h"
#include "shard/insight/affinity.h"

enum {
    BUYERS_RELATIONS = 2, /* also bought, and similar */
};

struct buyer {
    double score;
    enum affinity_reason reason;
    char customer_id[IDENTIFIER_BYTES_MAX + 1];
    char related_sku_id[IDENTIFIER_BYTES_MAX + 1];
};

struct buyers_relation {
    struct recommend_run run;
    struct buyers_call *call;
    Souk__V1__RecommendRequest request;
    char *seed;
    double weight;
};

struct buyers_call {
    struct edge edge;
    const Souk__V1__FindLikelyBuyersRequest *request;
    const struct merchandising *document; /* pinned; may be NULL */
    uint32_t count;
    uint32_t segment; /* SEGMENTS_MAX: any */
    struct slice sku_id;
    const struct inventory_availability *stock;
    struct shard_request asked;

    struct buyers_relation relations[BUYERS_RELATIONS];
    unsigned relations_open;
    bool relations_met_split;
    struct problem problem; /* of a relation; its status is OK if there is none */
    struct affinity_target target;
    struct hash_list variants; /* the SKU, its product's id and other SKUs; sorted */
    uint64_t *variant_hashes;

    void (*done)(struct buyers_call *call, enum status status);
    struct arena *step_arena;
    uint64_t scan_end_us;
    uint64_t check_end_us;
    struct list_walk walk;           /* of one page */
    const struct shard_range *range; /* that it reads */
    struct arena *token_arena;
    const char *token; /* of the next page; NULL before the first */
    struct facts_query query;
    /* Those who have passed, and then the best of this scan; after it, in order. */
    struct buyer *buyers;
    struct buyer
        previous; /* the last one of the scan before; without a score in the first */
    uint32_t buyer_count;
    uint32_t kept_max;
    double score_min; /* of those that are still kept */
    uint32_t checked;
    uint32_t passed; /* they come first */
    Souk__V1__FindLikelyBuyersResponse response;
};

/* Goes on with likely_buyers_scan, or calls `done` with the failure. */
void likely_buyers_read_variants(struct buyers_call *call);
/* Runs the scan and the checks, and calls `done` with OK once `passed` buyers are final. */
void likely_buyers_scan(struct buyers_call *call);

/* Addresses `asked` to the shard of the page at `token`. False: it has called `done` instead. */
bool likely_buyers_page(struct buyers_call *call, enum page_list list,
                        enum shard_map_table table, uint32_t page_size,
                        struct list_ask *out_ask);
/* Moves `token` past that page. */
void likely_buyers_page_answered(struct buyers_call *call, uint32_t count,
                                 struct slice next_token);

#endif
