/* SPDX-License-Identifier: Apache-2.0 */
/* One training run: replays the sample, fits a model for each task and judges it on the newest
 * examples. The result is a function of the sample and the options. */
#ifndef SOUK_SERVER_TRAINING_TRAINING_H
#define SOUK_SERVER_TRAINING_TRAINING_H

#include "server/training/past_shop.h"

enum {
    TRAINING_EXAMPLES_MIN = 1000, /* of a task, the held-out ones included */
    TRAINING_EXAMPLE_BYTES_MIN = 30 << 20,
};

struct training_options {
    struct session_rules rules;
    const struct settings *settings;
    const struct recommend_plan
        *plan; /* has the sources' options and the feature level */
    const struct placement_table *placements;
    const struct ranker *current; /* the models that a new one has to beat */
    uint64_t example_bytes;       /* for examples; at least TRAINING_EXAMPLE_BYTES_MIN */
    /* Called every few milliseconds with the share that is done. False cancels the run. */
    bool (*proceed)(void *context, double done);
    void *context;
};

/* Numbered as souk.v1.RankerOutcome. */
enum training_outcome {
    TRAINING_PROMOTED = 1,
    TRAINING_NOT_BETTER = 2,
    TRAINING_TOO_LITTLE_HISTORY = 3,
    TRAINING_EXPLICIT_WEIGHTS = 4,
    TRAINING_SORTED_HISTORY = 5,
};

struct training_result {
    enum training_outcome outcome;
    uint32_t training_examples;
    uint32_t held_out_examples;
    /* If a model was trained. */
    struct forest forest;
    struct list_quality popularity, hand_set, previous, trained;
    const char *objection; /* static; NULL if it is promoted */
};

/* The sample is sorted. CANCELLED; TOO_LARGE if a request needs more than its share of memory. */
MUST_USE enum status training_run(const struct sample *sample,
                                  const struct training_options *options,
                                  struct training_result out[static RANKER_TASKS]);

#endif
