/* SPDX-License-Identifier: Apache-2.0 */
/* Which candidates become triggers, and what is noted for the next scan. */
#ifndef SOUK_SHARD_TRIGGER_DECISION_H
#define SOUK_SHARD_TRIGGER_DECISION_H

#include "shard/insight/facts.h"
#include "shard/trigger/candidate.h"

enum {
    TRIGGER_DISMISSED_MAX = 200,
    TRIGGER_BOUGHT_MAX = 100,
};

/* A customer with candidates or stale triggers, as their shard read them. */
struct trigger_subject {
    struct hash128 customer;
    uint64_t etag; /* as in struct customer_triggers */
    uint64_t history_end;
    struct trigger_state state;
    struct trigger_state candidates;
    struct trigger_state revised; /* from review_triggers */
    bool takes_revisions;
    bool
        cart_shared; /* the first candidate is a cart that a linked visitor may have paid */
    struct facts facts; /* those that the scan asked for */
    struct slice
        restrictions; /* a persona row with the preferences that restrict items */
    const uint64_t *dismissed; /* hashes of the newest dismissed SKUs */
    uint32_t dismissed_count;
    const uint64_t *bought;   /* hashes of the newest SKUs bought since the oldest wish */
    const int64_t *bought_ms; /* of each, the last time */
    uint32_t bought_count;
    struct slice customer_id;
    const uint64_t *buyers; /* routing hashes of the customer and their newest links */
    uint32_t buyer_count;
    /* Set by the scanner. */
    uint64_t *paying; /* hashes of the SKUs in the person's open holds */
    uint32_t paying_count;
    bool paying_unknown; /* there may be others */
    /* Set by triggers_screen (shard/merchandising/triggers.h). */
    bool waits; /* as at the cap */
    bool holdout;
};

/* The SKUs to read for it: those of its candidates, the dismissed, the bought and the held ones. */
static inline uint32_t trigger_subject_sku_count(const struct trigger_subject *subject)
{
    return trigger_state_sku_count(&subject->candidates) + subject->dismissed_count +
           subject->bought_count + subject->paying_count;
}

struct trigger_stock {
    bool
        known; /* false: its shard did not respond, or it is being paid for; its trigger waits */
    bool in_stock;
    bool held;      /* not in stock only because of holds that are not committed */
    bool excluded;  /* not to be named to this customer */
    bool fulfilled; /* a wish, by another variant of its product */
    struct customer_money price;
};

/* Whether the decision on a candidate that is not in stock depends on `held`. */
bool decision_reads_held(const struct trigger_subject *subject,
                         const struct trigger *candidate);

/*
 * `stock` has one element for each SKU of each candidate, in their order. Returns whether there
 * is a change to propose: all notes, the new and the revised triggers. What the cap holds back is not noted,
 * so a later scan meets it again. The arena has no limit.
 */
bool decision_make(const struct trigger_subject *subject,
                   const struct trigger_stock *stock, const struct trigger_rules *rules,
                   int64_t now_ms, struct arena *arena, struct trigger_state *out_change);

#endif
