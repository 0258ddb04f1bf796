/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the price sampler from missing a sale that ends or sells out soon after it opens. Pure. */
#ifndef SOUK_SHARD_MERCHANDISING_SALE_WATCH_H
#define SOUK_SHARD_MERCHANDISING_SALE_WATCH_H

#include "shard/merchandising/promotions.h"

struct sale_pass {
    uint64_t version;          /* of its document */
    int64_t at_ms;             /* the time whose prices it samples */
    struct promotion_set open; /* by their schedules, at that time */
    struct promotion_set
        first; /* no earlier pass has seen them open, so their limits do not count */
};

/* `last.at_ms` is 0 while the sampler knows of no complete pass. */
struct sale_watch {
    struct sale_pass last;
    uint32_t seen_count;
    uint64_t seen
        [PROMOTIONS_MAX]; /* the hashed names of promotions that were open in a pass */
};

/* Whether a public promotion has opened since the last pass, which had this document. */
bool sale_watch_due(const struct sale_watch *watch, const struct merchandising *document,
                    int64_t now_ms);
struct sale_pass sale_watch_plan(const struct sale_watch *watch,
                                 const struct merchandising *document, int64_t now_ms);
/* After a complete pass. */
void sale_watch_note(struct sale_watch *watch, const struct merchandising *document,
                     const struct sale_pass *pass);

#endif
