/* SPDX-License-Identifier: Apache-2.0 */
/* Tests the batch against the request's filter, the preferences and the conditions of the rules. */
#ifndef SOUK_SERVER_PIPELINE_MATCH_H
#define SOUK_SERVER_PIPELINE_MATCH_H

#include "server/pipeline/stock.h"

struct match_result {
    const uint16_t *rules; /* the selected ones whose items match, ascending */
    uint16_t rule_count;
    bool passes; /* it is active and sellable, and the filter and preferences allow it */
    uint32_t favours; /* bit i: preference i is a reason to show it */
};

struct stage_match {
    const struct stage_preferences *preferences;
    const struct stage_targeting *targeting;
    const struct stage_stock *stock;

    struct match_result *results; /* one per item of the batch */
    uint32_t next;
};

#endif
