/* SPDX-License-Identifier: Apache-2.0 */
/*
 * RecommendPage. A page is a sequence of runs: one for all content slots, then one per placement.
 * Each starts when the one before has finished, and omits what the page shows so far. Each has an
 * arena of its own, because late replies to one may arrive while the next runs on another loop.
 */
#ifndef SOUK_SERVER_SERVICE_RECOMMEND_RECOMMEND_PAGE_H
#define SOUK_SERVER_SERVICE_RECOMMEND_RECOMMEND_PAGE_H

#include "server/service/recommend/recommend_run.h"

enum {
    PAGE_PLACEMENTS_MAX = 20,
    PAGE_SLOTS_MAX = 20,
};

struct page_part {
    struct recommend_run run;
    struct page_call *call;
    struct recommend_page_part page;
    Souk__V1__RecommendRequest request; /* with the page's fields */
};

struct page_call {
    struct edge edge;
    const Souk__V1__RecommendPageRequest *request;
    const struct merchandising *document; /* pinned; may be NULL */
    struct page_part *parts;
    uint32_t part_count;
    uint32_t next;
    uint32_t work_done; /* by the parts so far */
    uint64_t soft_us;   /* monotonic: the end of the whole budget */
    uint64_t grace_us;  /* the length of the grace period */
    const struct content_slot *slots[PAGE_SLOTS_MAX];

    /* What the page shows so far, as in struct recommend_page_part. */
    uint64_t *skus;
    uint64_t *products;
    uint32_t shown_count;
    struct replica_stamp *stamps;
    unsigned stamp_count;
    Souk__V1__RecommendPageResponse response;
    bool costly; /* to pack */
};

/* Makes the parts, each with its plan. */
MUST_USE enum status page_intake(struct page_call *call, struct problem *problem);

#endif
