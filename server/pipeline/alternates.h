/* SPDX-License-Identifier: Apache-2.0 */
/* Lists the other variants of products whose first choice was dropped. A helper of the stage `verdicts`. */
#ifndef SOUK_SERVER_PIPELINE_ALTERNATES_H
#define SOUK_SERVER_PIPELINE_ALTERNATES_H

#include "server/pipeline/checked_item.h"

enum {
    ALTERNATES_MAX = 2048, /* of one batch */
};

struct alternates {
    struct candidate *items; /* those of one product in the shopper's order */
    uint32_t count;
    uint32_t capacity;
    uint64_t *untried; /* products with still other variants */
    uint32_t untried_count;
};

/* `items` are a batch's candidates in the order of the queue. It stops once `enough` of them are eligible. `out` is zeroed. */
void alternates_list(const struct variant_choice *choice,
                     const struct checked_item *items, uint32_t count, uint32_t enough,
                     struct alternates *out);

#endif
