/* SPDX-License-Identifier: Apache-2.0 */
/*
 * When to train, and how long models may rank.
 *
 * Models expire erase_purge_s after the last time at which no customer shard had seen an erasure or a
 * withdrawal of evidence since their training began. So a failure of any part retires them in time.
 */
#ifndef SOUK_SHARD_RANKER_UPKEEP_H
#define SOUK_SHARD_RANKER_UPKEEP_H

#include <stdbool.h>
#include <stdint.h>

struct upkeep {
    int64_t now_ms;
    int64_t purge_ms;
    int64_t leading_ms; /* for how long this node has been the trainer */
    bool enabled;
    bool asked;
    bool has_models;
    bool retired; /* models were, and no run has succeeded since */
    int64_t expire_ms;
    /* As the customer shards have just said. */
    bool withdrawn;
    uint64_t recorded; /* events */
    /* The last run. */
    uint64_t last_recorded;
    int64_t last_end_ms;
    int64_t last_elapsed_ms;
};

enum upkeep_step {
    UPKEEP_WAIT,
    UPKEEP_RENEW,
    UPKEEP_RETIRE,
    UPKEEP_TRAIN,
};

/* How often the customer shards are asked. */
int64_t upkeep_period_ms(int64_t purge_ms);
/* Whether a step could follow from asking them. */
bool upkeep_asks(const struct upkeep *upkeep);
enum upkeep_step upkeep_next(const struct upkeep *upkeep);

#endif
