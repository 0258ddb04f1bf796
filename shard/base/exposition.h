/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Writes the Prometheus text format. Names, help texts and labels come from the program, never
 * from a user, so nothing is escaped. `labels` is `a="x",b="y"`, or "" for none. Any thread.
 */
#ifndef SOUK_SHARD_BASE_EXPOSITION_H
#define SOUK_SHARD_BASE_EXPOSITION_H

#include <stdint.h>

#include "shard/base/buffer.h"
#include "shard/base/metric.h"

/* The two forms of a histogram that the tables name NAME_us. */
enum exposition_unit {
    EXPOSITION_SECONDS,      /* NAME_seconds, with every bucket */
    EXPOSITION_MICROSECONDS, /* NAME_us as in release 0.1, with its buckets up to 1 s */
};

struct exposition_histogram {
    uint64_t count;
    uint64_t sum_us;
    const uint64_t *buckets; /* METRIC_BUCKETS counts, not cumulative */
};

/* Starts a counter or gauge; all of its samples must follow at once. */
void exposition_family(struct buffer *out, const char *name, enum metric_kind kind,
                       const char *help);
void exposition_sample(struct buffer *out, const char *name, const char *labels,
                       int64_t value);

/* A whole gauge NAME_us, as NAME_seconds. */
void exposition_duration_gauge(struct buffer *out, const char *name, const char *help,
                               uint64_t microseconds);

/* Starts a histogram. The unit is appended to `help`. */
void exposition_histogram_family(struct buffer *out, const char *name,
                                 enum exposition_unit unit, const char *help);
void exposition_histogram(struct buffer *out, const char *name, enum exposition_unit unit,
                          const char *labels,
                          const struct exposition_histogram *histogram);

#endif
