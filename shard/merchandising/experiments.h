/* SPDX-License-Identifier: Apache-2.0 */
/* The document's experiments: which variant serves an actor, and with what. */
#ifndef SOUK_SHARD_MERCHANDISING_EXPERIMENTS_H
#define SOUK_SHARD_MERCHANDISING_EXPERIMENTS_H

#include "shard/experiment/assignment.h"
#include "shard/merchandising/placements.h"
#include "shard/merchandising/promotion_set.h"

enum {
    EXPERIMENTS_MAX = 50,
};

struct experiment_arm {
    const char *name;
    const struct named_placement
        *placement; /* NULL: the holdout, or no placement takes part */
    struct promotion_set promotions;
    uint32_t content; /* bit i: choice i of the experiment's slot */
};

struct experiment {
    const char *name;
    int64_t start_ms;
    int64_t end_ms;                          /* exclusive; INT64_MAX: never */
    const struct named_placement *placement; /* NULL: none takes part */
    struct promotion_set promotions;         /* of all arms */
    uint32_t content;                        /* likewise */
    struct assignment assignment;
    struct experiment_arm arms[ASSIGNMENT_ARMS_MAX];
};

struct experiments {
    const struct experiment *entries;
    uint32_t count;
};

MUST_USE enum status experiments_compile(struct compiler *compiler);

static inline bool experiment_runs(const struct experiment *experiment, int64_t now_ms)
{
    return experiment->start_ms <= now_ms && now_ms < experiment->end_ms;
}

/* `actor` is customer_hash of the pseudonym. */
static inline const struct experiment_arm *
experiment_arm(const struct experiment *experiment, uint64_t actor)
{
    return &experiment->arms[assignment_arm(&experiment->assignment, actor)];
}

/* These two return NULL if there is none. `document` may be NULL. */
const struct experiment *experiments_find(const struct merchandising *document,
                                          const char *name);
const struct experiment *experiments_on(const struct merchandising *document,
                                        const char *placement, int64_t now_ms);

/* The promotions that experiments withhold from the actor. The others under test also need a known
 * shopper, which promotions_open checks. `document` may be NULL. */
struct promotion_set experiments_withheld(const struct merchandising *document,
                                          uint64_t actor, int64_t now_ms);

#endif
