/* SPDX-License-Identifier: Apache-2.0 */
/* Chooses the matches that suit the shopper best: in the order of the queue, then as the tier's
 * sources rank them, then by popularity. Part of the fetch stage. */
#ifndef SOUK_SERVER_PIPELINE_FETCH_RANK_H
#define SOUK_SERVER_PIPELINE_FETCH_RANK_H

#include "server/pipeline/shortfall.h"

struct fetch_chosen {
    struct candidate *items; /* of the latest pass, best first */
    uint32_t count;
    struct hash_index known; /* the batch's candidates and all that were chosen */
};

/* Each pass, from 0, takes more spares for matches that turn out not to be shown. */
MUST_USE enum status fetch_choose(const struct shortfalls *shortfalls,
                                  const struct stage_stock *stock, uint32_t pass,
                                  const struct stage_env *env,
                                  struct fetch_chosen *chosen);
/* Where to look for the best of too many matches: the queue, the sources' longest lists and the
 * most popular SKUs. Sorted. */
MUST_USE enum status fetch_likely(const struct stage_candidates *candidates,
                                  const struct stage_env *env,
                                  struct hash_list *out_list);

#endif
