/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The MBG/NBD model of repeat buying (Batislam, Denizel and Filiztekin 2007), which is BG/NBD
 * (Fader, Hardie and Lee 2005) with a chance to leave after the first purchase too. Its priors
 * are weak and fixed, so a prediction depends on one customer's history alone.
 */
#ifndef SOUK_SHARD_INSIGHT_LIFETIME_H
#define SOUK_SHARD_INSIGHT_LIFETIME_H

/* Days count from the first purchase. */
struct lifetime_history {
    double repeats;  /* x: purchase days after the first */
    double last_day; /* t_x */
    double age_days; /* T, at least last_day */
};

/* The probability of no purchase in the next `days`. */
double lifetime_churn_risk(const struct lifetime_history *history, double days);
/* The expected number of purchase days among the next `days`. */
double lifetime_purchases(const struct lifetime_history *history, double days);

#endif
