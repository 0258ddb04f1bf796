/* SPDX-License-Identifier: Apache-2.0 */
/* Which candidates become triggers, and what is noted for the next scan. */
#ifndef SOUK_SHARD_TRIGGER_DECISION_H
#define SOUK_SHARD_TRIGGER_DECISION_H

#include "shard/insight/facts.h"
#include "shard/trigger/candidate.h"

enum {
    TRIGGER_DISMISSED_MAX = 200,
};

/* A customer with candidates, as their shard read them. */
struct trigger_subject {
    struct hash128 customer;
    uint64_t etag; /* as in struct customer_triggers */
    uint64_t history_end;
    struct trigger_state state;
    struct trigger_state candidates;
    bool
        cart_shared; /* the first candidate is a cart that a linked visitor may have paid */
    struct facts facts; /* those that the scan asked for */
    struct slice
        restrictions; /* a persona row with the preferences that restrict items */
    const uint64_t *dismissed; /* hashes of the newest dismissed SKUs */
    uint32_t dismissed_count;
    /* Set by triggers_screen (shard/merchandising/triggers.h). */
    bool waits; /* as at the cap */
    bool holdout;
};

struct trigger_stock {
    bool known; /* false: its shard did not respond, and what depends on it waits */
    bool in_stock;
    bool held;     /* not in stock only because of holds that are not committed */
    bool excluded; /* not to be named to this customer */
    struct customer_money price;
};

/* Whether the decision on a candidate that is not in stock depends on `held`. */
bool decision_reads_held(const struct trigger_subject *subject,
                         const struct trigger *candidate);

/*
 * `stock` has one element for each SKU of each candidate, in their order. Returns whether there
 * is a change to propose: all notes, and the new triggers. What the cap holds back is not noted,
 * so a later scan meets it again. The arena has no limit.
 */
bool decision_make(const struct trigger_subject *subject,
                   const struct trigger_stock *stock, const struct trigger_rules *rules,
                   int64_t now_ms, struct arena *arena, struct trigger_state *out_change);

#endif
