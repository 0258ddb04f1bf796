/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Brings in candidates for the pins, preferences and boosts that the first batch leaves short.
 *
 *     list the matches --> too many? list those among the likely SKUs --> choose the best
 *                                                                           ^    |
 *                                         still short, twice at most  <-----+  check the batch
 *
 * A shard reads the conditions in their order, slice by slice, until enough of them have had
 * matches. So a condition without matches costs one lookup and displaces no other.
 */
#ifndef SOUK_SERVER_PIPELINE_FETCH_H
#define SOUK_SERVER_PIPELINE_FETCH_H

#include "server/pipeline/fetch_rank.h"
#include "server/pipeline/pushdown.h"

enum {
    FETCH_BOOSTS_MAX = 16,   /* that have matches */
    FETCH_GROUPS_MAX = 64,   /* with the pins and preferences */
    FETCH_MATCHES_MAX = 512, /* of one condition; with more, the likely SKUs are tested */
    FETCH_PASSES_MAX = 3,
    FETCH_SLICES_MAX = 16, /* per shard and listing */
    FETCH_CONDITION_SLICES_MAX = 4,
};

/* A shard's position in a listing. */
struct fetch_cursor {
    uint32_t next; /* of the listing's conditions */
    uint64_t from;
    uint32_t slices;  /* that have ended within that condition */
    uint32_t groups;  /* of earlier conditions, those with matches */
    bool has_matches; /* of that condition */
    bool failed;
};

struct stage_fetch {
    const struct stage_candidates *candidates;
    const struct stage_pins *pins;
    const struct stage_pushdown *pushdown;

    struct fetch_chosen chosen;

    struct shortfalls shortfalls;
    uint32_t passes;
    uint32_t groups_max;
    /* The current listing. */
    struct shortfall **listed;
    struct slice *conditions;
    uint32_t listed_count;
    bool among_likely;
    struct hash_list likely;
    int64_t *demands; /* of each of them; NULL if no condition reads days of cover */
    struct fetch_cursor *cursors; /* one per SKU shard */
    uint32_t rounds;
};

/* After the pins of a batch. */
MUST_USE enum status fetch_is_due(struct stage_fetch *fetch, const struct stage_env *env,
                                  bool *out_due);

#endif
