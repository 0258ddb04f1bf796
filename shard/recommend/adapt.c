/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/recommend/adapt.h"

#include <math.h>

enum {
    /* Quadratic, so that stray repeats change little: 1% gives 1.5, 3% 5.5 and 10% 51. */
    REPEAT_GAIN = 5000,
    HISTORY_CLICKS = 3, /* so many clicks weigh as much as a history */
};

static const double revisit_gain = 1.75;
static const double revisit_boost_max = 0.6;

double adapt_factor(enum recommend_source source, const struct adapt_facts *facts)
{
    double factor = 1.0;
    if (source == RECOMMEND_SOURCE_BUY_AGAIN) {
        factor += REPEAT_GAIN * facts->repeat_share * facts->repeat_share;
    } else if (source == RECOMMEND_SOURCE_NEIGHBOURS && facts->clicks > 0) {
        factor =
            facts->clicks / (facts->clicks + fmin(facts->history_seeds, HISTORY_CLICKS));
    } else if (source == RECOMMEND_SOURCE_WALK_THEN && facts->walk_best > 0 &&
               facts->walk_then_best > 0) {
        /* Where the order of purchases says little, few of the customers with both items
         * took them close together. */
        factor = sqrt(facts->walk_then_best / facts->walk_best);
    }
    return fmin(factor, ADAPT_FACTOR_MAX);
}

double adapt_walk_budget(double repeat_share)
{
    const struct adapt_facts facts = {.repeat_share = repeat_share};
    double gain = adapt_factor(RECOMMEND_SOURCE_BUY_AGAIN, &facts) - 1;
    return 1 - gain / (ADAPT_FACTOR_MAX - 1) / 2;
}

double adapt_revisit_boost(double revisit_share)
{
    return fmin(revisit_gain * revisit_share, revisit_boost_max);
}
