/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A placement's steering by days of cover. Items are ordered by their relevance times a weight
 * between 1 - loss_max and 1. The k-th of them then has at least 1 - loss_max of the k-th highest
 * relevance r: k items have a product of at least (1 - loss_max) r, and no product exceeds its
 * relevance.
 */
#ifndef SOUK_SHARD_MERCHANDISING_STEERING_H
#define SOUK_SHARD_MERCHANDISING_STEERING_H

#include "shard/merchandising/document.h"

struct compiler;

#define STEERING_NEUTRAL 0.5 /* the surplus of an item whose demand is unknown */

struct steering {
    double loss_max; /* 0: the placement does not steer */
    double low_days;
    double high_days;
};

MUST_USE enum status steering_compile(struct compiler *compiler);
/* NULL unless the placement steers. */
const struct steering *steering_of(const struct merchandising *document,
                                   const char *placement);
/* From 0 at the low number of days to 1 at the high one, on a logarithmic scale. */
double steering_surplus(const struct steering *steering, struct filter_fact cover);

static inline double steering_weight(const struct steering *steering, double surplus)
{
    return 1 - steering->loss_max * (1 - surplus);
}

#endif
