/* SPDX-License-Identifier: Apache-2.0 */
/* The moments in the sample at which a recommendation could have foreseen what an actor did. */
#ifndef SOUK_SERVER_TRAINING_OCCASIONS_H
#define SOUK_SERVER_TRAINING_OCCASIONS_H

#include "server/training/sample.h"
#include "shard/ranker/ranker.h"

struct occasion {
    int64_t at_ms;
    uint32_t actor; /* in the sample */
    uint16_t event; /* the actor's first click at that time, in its session */
    uint8_t task;   /* enum ranker_task */
    bool held_out;
};

struct occasions {
    struct occasion *items; /* oldest first; freed by the caller */
    size_t count;
    size_t capacity;
    uint32_t task_counts[RANKER_TASKS];
};

/* Up to `limits[task]` for each task, from the newer half of the events. The newest fifth of each
 * task's are held out. No actor has more than a few. */
struct occasions occasions_choose(const struct sample *sample,
                                  const struct session_rules *rules,
                                  const uint32_t limits[static RANKER_TASKS]);

#endif
