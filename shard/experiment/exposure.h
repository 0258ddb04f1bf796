/* SPDX-License-Identifier: Apache-2.0 */
/* What was shown and what was bought, by group (a brand or a category) and arm. One thread. */
#ifndef SOUK_SHARD_EXPERIMENT_EXPOSURE_H
#define SOUK_SHARD_EXPERIMENT_EXPOSURE_H

#include "shard/base/arena.h"
#include "shard/base/map.h"
#include "shard/experiment/assignment.h"

enum exposure_count {
    EXPOSURE_IMPRESSIONS,
    EXPOSURE_CLICKS,
    EXPOSURE_PURCHASES,
    EXPOSURE_COUNTS,
};

struct exposure_group {
    struct map_node node;
    struct slice name;
    uint64_t counts[ASSIGNMENT_ARMS_MAX][EXPOSURE_COUNTS];
};

struct exposure {
    struct arena arena;
    struct map groups;
    uint64_t seed;
};

/* `seed` is the cluster's hash seed. */
void exposure_init(struct exposure *exposure, uint64_t seed);
void exposure_close(struct exposure *exposure);
void exposure_add(struct exposure *exposure, struct slice group, uint32_t arm,
                  enum exposure_count what);

struct exposure_row {
    struct slice name; /* borrowed from the exposure */
    uint64_t counts[EXPOSURE_COUNTS];
};

/*
 * Fills `rows` with the arm's groups that have the largest share of its impressions or purchases,
 * by descending impressions, and returns their number. `out_total` sums all groups.
 */
size_t exposure_top(const struct exposure *exposure, uint32_t arm,
                    struct exposure_row *rows, size_t rows_max,
                    struct exposure_row *out_total);

#endif
