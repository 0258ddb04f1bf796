/* SPDX-License-Identifier: Apache-2.0 */
/* A candidate whose eligibility and rules have been decided. */
#ifndef SOUK_SERVER_PIPELINE_CHECKED_ITEM_H
#define SOUK_SERVER_PIPELINE_CHECKED_ITEM_H

#include "server/pipeline/stock.h"

/* Why a candidate is not shown. */
enum drop_cause {
    DROP_NONE,
    DROP_UNANSWERED, /* its owner did not reply in time */
    DROP_NOT_LISTED, /* no such SKU, or not ACTIVE */
    DROP_NOT_SELLABLE,
    DROP_FILTERED,
    /* Decided by shortlist_check. */
    DROP_EXCLUDED, /* its product is */
    DROP_NOT_DIVERSE,
    DROP_VARIANT, /* its product is shown already */
    DROP_CAUSES,
};

/* What the rules did to one candidate. */
struct recommend_verdict {
    const uint16_t *rules; /* indexes into the document's, ascending */
    uint16_t rule_count;
    bool excluded;    /* then `rules` has only the first that excludes it */
    bool pinned;      /* then it has only the pin; otherwise its pins did not act */
    int8_t steered;   /* 1: moved up as overstock; -1: moved down as it sells out */
    uint8_t explored; /* the position of the exploration slot that it fills; or 0 */
};

struct checked_item {
    const struct stock_item *read;
    struct recommend_verdict verdict;
    uint32_t favours;
    enum drop_cause cause;
    uint32_t cap_room; /* impressions of its product that the caps still allow */
    uint64_t product;  /* its term, if it counts towards the reach of boosts; else 0 */
    double factor;     /* the product of its boosts and buries */
    double position;   /* the sort key */
};

#endif
