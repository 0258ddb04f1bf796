/* SPDX-License-Identifier: Apache-2.0 */
/* One bucket under the manual's rules for late updates. It keeps every update, and computes the
 * bucket from all of them each time. */
#ifndef SOUK_TESTS_MODEL_TIMELINE_MODEL_H
#define SOUK_TESTS_MODEL_TIMELINE_MODEL_H

#include <stdint.h>

enum {
    TIMELINE_UPDATES_MAX = 512,
};

enum timeline_kind {
    TIMELINE_CHANGE,
    TIMELINE_VALUE,
    TIMELINE_UNDATED_VALUE, /* its time is that of its arrival */
};

struct timeline_update {
    enum timeline_kind kind;
    int64_t time_ms;
    int64_t units;
};

struct timeline {
    struct timeline_update updates[TIMELINE_UPDATES_MAX]; /* in order of arrival */
    int count;
};

void timeline_add(struct timeline *timeline, struct timeline_update update);
/* Below 0 for a deficit. */
int64_t timeline_balance(const struct timeline *timeline);

#endif
