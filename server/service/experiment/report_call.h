/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One GetReport. It walks the customers' hashes from 0 upwards, one page at a time, so it follows
 * splits and occupies one loop at a time. After each page it looks up the SKUs that are new to it,
 * and then adds the page's customers. Owner: the loop of the shard that answered last.
 */
#ifndef SOUK_SERVER_SERVICE_EXPERIMENT_REPORT_CALL_H
#define SOUK_SERVER_SERVICE_EXPERIMENT_REPORT_CALL_H

#include "proto/souk/v1/report.pb-c.h"
#include "server/service/call/shard_request.h"
#include "server/service/convert/reply.h"
#include "server/service/experiment/sku_cache.h"
#include "shard/experiment/report.h"
#include "shard/merchandising/document.h"
#include "shard/merchandising/experiments.h"
#include "shard/query/report.h"

struct report_call {
    struct edge edge;
    const Souk__V1__GetReportRequest *request;
    const struct merchandising *document; /* pinned; may be NULL */
    const struct experiment *experiment;  /* NULL: none */
    uint64_t stop_us;                     /* no page is begun later */
    struct report_query query;
    uint32_t tags[ATTRIBUTION_PLACEMENTS_MAX];
    const char *placements[ATTRIBUTION_PLACEMENTS_MAX];
    struct assignment assignment;
    int64_t cohort_starts[COHORT_PERIODS_MAX];
    bool cohort_partial; /* the last period is not over */

    struct shard_request asked;
    struct arena arena; /* of one page */
    struct report_page page;
    struct segment_set *segments; /* of the page's customers, if by segment */
    struct sku_cache skus;

    struct report report;
    struct exposure exposure;
    struct cohorts *cohorts; /* by arm; NULL: not wanted */
    uint64_t arm_customers[ASSIGNMENT_ARMS_MAX];
    uint64_t mixed;
    bool costed; /* some purchase has a known cost */
    char currency[4];
    uint64_t truncated;
    double coverage;
};

/* Sets `experiment`, `query` and the placements from the request and the document. */
MUST_USE enum status report_intake(struct report_call *call, struct problem *problem);
void report_reply(struct report_call *call);

#endif
