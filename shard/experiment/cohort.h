/* SPDX-License-Identifier: Apache-2.0 */
/* Retention: of the customers whose first order lies in one period, how many order in each later one. */
#ifndef SOUK_SHARD_EXPERIMENT_COHORT_H
#define SOUK_SHARD_EXPERIMENT_COHORT_H

#include <stdint.h>

enum {
    COHORT_PERIODS_MAX = 60,
};

/* Numbered as souk.v1.RetentionPeriod. */
enum cohort_unit {
    COHORT_DAY = 1,
    COHORT_WEEK = 2,
    COHORT_MONTH = 3,
};

/* The start of the UTC period that lies `later` periods after the one of `at_ms`. */
int64_t cohort_period_start(enum cohort_unit unit, int64_t at_ms, int32_t later);

/* Zeroed, it is empty. */
struct cohorts {
    /* By the period of the first order, then by that of any order. */
    uint64_t buyers[COHORT_PERIODS_MAX][COHORT_PERIODS_MAX];
};

/* Adds a customer. Bit i: they ordered in period i. */
void cohorts_add(struct cohorts *cohorts, uint64_t order_periods);

#endif
