/* SPDX-License-Identifier: Apache-2.0 */
/* Adds up the total and the facets of a search. A product counts once, on however many shards its variants are. */
#ifndef SOUK_SERVER_PIPELINE_FACETS_H
#define SOUK_SERVER_PIPELINE_FACETS_H

#include "server/pipeline/recounts.h"

enum {
    FACET_VALUES_MAX = 100,
};

struct facet_value {
    struct slice text;
    uint32_t count;
};

struct stage_facets {
    const struct stage_listing *listing;
    const struct stage_recounts *recounts;

    bool counted;
    uint32_t total;
    struct facet_values {
        struct facet_value *values; /* the most frequent first, then by their text */
        uint32_t count;
        struct price_ranges prices;
    } of_field[LISTING_FACETS_MAX];
};

#endif
