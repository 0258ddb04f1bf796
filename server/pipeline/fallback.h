/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads what `context` got no reply for from any replica, however stale. The consent in such a reply
 * may be outdated, so later stages use it only to leave items out: by preferences, dismissals,
 * purchases, frequency caps and exclusion rules.
 */
#ifndef SOUK_SERVER_PIPELINE_FALLBACK_H
#define SOUK_SERVER_PIPELINE_FALLBACK_H

#include "server/pipeline/context.h"

/* Each output is NULL if it was not needed, or if no replica replied. */
struct stage_fallback {
    const struct stage_context *context;

    const struct customer_context *customer; /* or the sub-profile */
    const struct customer_actions *actions;  /* only with plan.exclude_purchased */
    const struct facts *facts;
    struct impression_list impressions;

    struct hash128 profile;
    bool owner_asked;
};

#endif
