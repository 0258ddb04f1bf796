/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What segment conditions can ask about one actor: their profile and a summary of their events.
 * Read on the loop that owns the customer shard, between entries. The result depends only on
 * the shard's state and the query, with or without a cache.
 */
#ifndef SOUK_SHARD_INSIGHT_FACTS_H
#define SOUK_SHARD_INSIGHT_FACTS_H

#include "shard/customer/customer.h"
#include "shard/insight/activity.h"
#include "shard/insight/favourite.h"

/* The same as for GetInsights at its defaults, so that the two agree. */
enum {
    FACTS_EVENTS_MAX = 20000,
    FACTS_CURRENCIES_MAX = 200,
    FACTS_SKUS_MAX = 250,
    FACTS_HORIZON_DAYS = 90,
    FACTS_LIFETIME_DAYS = 365,
};

/* The numbers travel between nodes. */
enum facts_wants {
    FACTS_PROFILE = 1,
    FACTS_ACTIVITY = 2, /* also spend and churn_risk */
    FACTS_EXPECTED = 4, /* implies FACTS_ACTIVITY */
    FACTS_SKUS = 8,     /* likewise */
};

struct facts_query {
    struct hash128 customer;
    int64_t now_ms;
    uint32_t wants; /* of enum facts_wants */
    bool as_of;     /* ignores events after now_ms; otherwise they move it forward */
};

/* What was not wanted is zero. So is everything else if `withdrawn`. */
struct facts {
    bool withdrawn;                  /* personalization consent */
    struct customer_profile profile; /* customer_id is empty without one */
    int64_t now_ms;
    struct activity activity;
    double churn_risk; /* these three need a purchase */
    double expected_purchase_days;
    double lifetime_purchase_days;
    const struct customer_money *spend; /* by currency */
    uint32_t spend_count;
    const struct favourite *skus; /* most purchased first */
    uint32_t sku_count;
    uint32_t events_read; /* what this read cost; does not travel */
};

/* Summaries of recent actors. It belongs to one shard and must not outlive it. */
struct facts_cache;
struct facts_cache *facts_cache_new(void);
void facts_cache_free(struct facts_cache *cache);
/* Required whenever events of the actor are removed, as by an erasure. */
void facts_cache_forget(struct facts_cache *cache, struct hash128 customer);
uint64_t facts_cache_bytes(const struct facts_cache *cache);

/* An unknown actor has the facts of a new one. `cache` may be NULL. SKU ids are borrowed from
 * the shard, and the rest lives in the arena. TOO_LARGE, and the errors of customer_history. */
MUST_USE enum status facts_read(const struct customer_shard *shard,
                                struct facts_cache *cache,
                                const struct facts_query *query, struct arena *arena,
                                struct facts *out_facts);

/* The actor's newest FACTS_EVENTS_MAX events, settled (activity.h), in an arena without a
 * limit. Consent is the caller's to check. */
MUST_USE enum status facts_events(const struct customer_shard *shard,
                                  const struct facts_query *query, struct arena *arena,
                                  struct activity_event **out_events, size_t *out_count);
/* Sets all but `withdrawn` and `profile` from settled events. The arena has no limit. */
void facts_summarize(const struct activity_event *events, size_t count,
                     const struct facts_query *query, struct arena *arena,
                     struct facts *facts);

#endif
