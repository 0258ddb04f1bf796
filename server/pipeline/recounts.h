/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Repeats a listing for the counts that its own matches cannot give: once for each multi-select facet that the filter
 * narrows, and once with the products that other parts of the page have taken.
 */
#ifndef SOUK_SERVER_PIPELINE_RECOUNTS_H
#define SOUK_SERVER_PIPELINE_RECOUNTS_H

#include "server/pipeline/listing.h"

struct stage_recounts {
    const struct stage_listing *listing;

    /* Their `pages` are NULL unless they were needed. */
    struct listing_replies whole;                       /* with all facets */
    struct listing_replies relaxed[LISTING_FACETS_MAX]; /* with that facet alone */
    bool approximate; /* they have kits whose parts were not read */

    struct listing_query query;
    struct listing_replies *current; /* NULL before the first round */
    uint32_t next_facet;
};

#endif
