/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How the shop's habits (habits.h) and the request scale the weights of an adaptive
 * placement. Blending scales every list to its best item, which hides how much stands behind
 * a list; these factors put that back. Pure.
 */
#ifndef SOUK_SHARD_RECOMMEND_ADAPT_H
#define SOUK_SHARD_RECOMMEND_ADAPT_H

#include "shard/recommend/placement.h"

enum {
    ADAPT_FACTOR_MAX = 60,
};

struct adapt_facts {
    double repeat_share;    /* HABIT_REPEATS */
    uint32_t clicks;        /* of the neighbour query */
    uint32_t history_seeds; /* seeds that come from the customer's history */
    double walk_best;       /* highest score of WALK; 0: it found nothing */
    double walk_then_best;  /* highest score of WALK_THEN, per step of its window */
};

/* Above 0, at most ADAPT_FACTOR_MAX; 1 for a source that does not adapt. */
double adapt_factor(enum recommend_source source, const struct adapt_facts *facts);
/* The part of their budget that the walks get, 1/2 to 1: less where BUY_AGAIN leaves them
 * little weight. */
double adapt_walk_budget(double repeat_share);
/* What the session's earlier items gain, as a part of the best neighbour score. */
double adapt_revisit_boost(double revisit_share);

#endif
