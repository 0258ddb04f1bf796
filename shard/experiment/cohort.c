/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/experiment/cohort.h"

#include <time.h>

enum {
    DAYS_PER_WEEK = 7,
};

int64_t cohort_period_start(enum cohort_unit unit, int64_t at_ms, int32_t later)
{
    const time_t at = (time_t)(at_ms / 1000);
    struct tm date;
    (void)gmtime_r(&at, &date);
    date.tm_hour = date.tm_min = date.tm_sec = 0;
    if (unit == COHORT_MONTH) {
        date.tm_mday = 1;
        date.tm_mon += later;
    } else if (unit == COHORT_WEEK) {
        date.tm_mday +=
            DAYS_PER_WEEK * later - (date.tm_wday + DAYS_PER_WEEK - 1) % DAYS_PER_WEEK;
    } else {
        date.tm_mday += later;
    }
    return (int64_t)timegm(&date) * 1000;
}

void cohorts_add(struct cohorts *cohorts, uint64_t order_periods)
{
    order_periods &= (UINT64_C(1) << COHORT_PERIODS_MAX) - 1;
    for (uint64_t left = order_periods; left != 0; left &= left - 1) {
        cohorts->buyers[__builtin_ctzll(order_periods)][__builtin_ctzll(left)]++;
    }
}
