/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/ranker/promotion.h"

#include <math.h>

/* A gain over the hand-set weights must exceed so many standard errors: one-sided, 95%. */
static const double significance = 1.645;
static const double coverage_power = 0.05;

/* Outside discovery, shoppers rightly get the staples that they all buy again. */
double ranking_merit(enum ranker_task task, struct list_quality quality)
{
    const double excess = fmax(quality.concentration - RANKING_FAIR_CONCENTRATION, 0);
    return quality.ndcg * pow(1 - excess, task == RANKER_DISCOVERY ? 2 : 0.25) *
           pow(quality.coverage, coverage_power);
}

const char *ranking_objection(enum ranker_task task, const struct comparison *trained,
                              struct list_quality popularity,
                              struct list_quality previous)
{
    const double merit = ranking_merit(task, trained->first);
    if (trained->first.ndcg <= trained->second.ndcg + significance * trained->error) {
        return "its NDCG is not clearly above that of the hand-set weights";
    }
    if (trained->first.ndcg <= popularity.ndcg) {
        return "its NDCG is not above that of popularity";
    }
    if (merit <= ranking_merit(task, trained->second)) {
        return "its gain over the hand-set weights does not make up for showing fewer "
               "SKUs";
    }
    return merit <= ranking_merit(task, previous)
               ? "the previous model is as good, by NDCG, coverage and concentration"
               : NULL;
}
