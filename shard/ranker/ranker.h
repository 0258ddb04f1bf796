/* SPDX-License-Identifier: Apache-2.0 */
/* The models that a cluster ranks with. */
#ifndef SOUK_SHARD_RANKER_RANKER_H
#define SOUK_SHARD_RANKER_RANKER_H

#include "shard/ranker/forest.h"

/* Each kind of request has its own model. Numbered as souk.v1.RankerTask, less one. */
enum ranker_task {
    RANKER_SESSION,
    RANKER_FOR_YOU,
    RANKER_DISCOVERY, /* for-you without anything that the actor has bought */
    RANKER_TASKS,
};

struct ranker {
    uint64_t run; /* the training run that last changed it */
    const struct forest *forests[RANKER_TASKS]; /* NULL: the hand-set weights rank */
};

#endif
