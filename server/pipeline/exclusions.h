/* SPDX-License-Identifier: Apache-2.0 */
/* Lists the SKUs that are not shown: the cart, the rest of the page, what was dismissed or purchased, and what the request
 * or the placement excludes as seen or current. */
#ifndef SOUK_SERVER_PIPELINE_EXCLUSIONS_H
#define SOUK_SERVER_PIPELINE_EXCLUSIONS_H

#include "server/pipeline/seeds.h"

struct stage_exclusions {
    const struct stage_history *history;
    const struct stage_seeds *seeds;

    struct hash_list skus;  /* sorted */
    struct hash_list items; /* theirs, sorted */
    /* Returned variants of products of which the shopper kept another. They do not exclude their product. */
    struct hash_list exchanged;
};

/* The SKUs that only the placement excludes, newest first. They are shown if nothing else can be. */
MUST_USE enum status exclusions_optional(const struct stage_exclusions *exclusions,
                                         const struct stage_env *env,
                                         struct hash_list *out_list);

#endif
