/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What segment conditions can ask about one person (shard/customer/person.h): their profile and a
 * summary of their events.
 * The result depends only on the shard's state at facts_begin and the query, with or without a
 * cache.
 */
#ifndef SOUK_SHARD_INSIGHT_FACTS_H
#define SOUK_SHARD_INSIGHT_FACTS_H

#include "shard/customer/history_walk.h"
#include "shard/customer/peek.h"
#include "shard/insight/activity.h"
#include "shard/insight/favourite.h"
#include "shard/insight/interest.h"

/* The same as for GetInsights at its defaults, so that the two agree. */
enum {
    FACTS_EVENTS_MAX = 20000, /* of each: orders, other intentions, and the rest */
    FACTS_WALK_MAX = 1000000,
    FACTS_CURRENCIES_MAX = 200,
    FACTS_SKUS_MAX = 250,
    FACTS_LISTS = INTEREST_CART + 1,
    FACTS_HORIZON_DAYS = 90,
    FACTS_LIFETIME_DAYS = 365,
    FACTS_YEAR_DAYS = 365, /* today included */
};

/* The numbers travel between nodes. */
enum facts_wants {
    FACTS_PROFILE = 1,
    FACTS_ACTIVITY = 2,    /* also spend and churn_risk */
    FACTS_EXPECTED = 4,    /* implies FACTS_ACTIVITY */
    FACTS_SKUS = 8,        /* likewise */
    FACTS_LINKED = 16,     /* a digest in place of the summary, if a link has no copy */
    FACTS_DIGEST = 32,     /* a digest in any case */
    FACTS_CONTRACT = 4096, /* level 4: the profile, even if consent is withdrawn */
    /* Level 3. These imply FACTS_ACTIVITY, and are in the order of enum interest. */
    FACTS_VIEWED = 64,
    FACTS_WISHLIST = 128,
    FACTS_CART = 256,
    FACTS_YEAR = 512, /* level 4; implies FACTS_ACTIVITY */
};

struct facts_query {
    struct hash128 customer;
    int64_t now_ms;
    uint32_t wants; /* of enum facts_wants */
    bool as_of;     /* ignores events after now_ms; otherwise they move it forward */
    struct slice calendar; /* calendar.h */
};

/*
 * Summaries of two actors cannot be added up: a return under one id undoes a purchase under
 * another. So a customer with links that have no copy, and each of those visitors, give the events
 * that can change a summary, and facts_merge summarizes them.
 */
struct facts_digest {
    struct hash128 owner;        /* of a linked visitor */
    const struct hash128 *links; /* of a customer; most recently linked first */
    uint32_t link_count;
    const struct activity_event *events; /* not settled; most recently recorded first */
    uint32_t event_count;
};

struct facts_list {
    const struct slice *sku_ids; /* newest first */
    uint32_t count;
};

/* What was not wanted is zero. So is everything else if `withdrawn`. */
struct facts {
    bool withdrawn;                  /* personalization consent */
    struct customer_profile profile; /* customer_id is empty without one */
    uint64_t variant_key;            /* inherited (persona.h); 0: none */
    bool known;     /* of a digest: the shard has events or a persona of the actor */
    bool truncated; /* the history is beyond the limits */
    int64_t now_ms;
    struct activity activity;
    double churn_risk; /* these three need a purchase */
    double expected_purchase_days;
    double lifetime_purchase_days;
    const struct customer_money *spend; /* by currency */
    uint32_t spend_count;
    const struct customer_money *year_spend;
    uint32_t year_spend_count;
    uint32_t year_orders;
    const struct favourite *skus; /* most purchased first */
    uint32_t sku_count;
    struct facts_list lists[FACTS_LISTS]; /* by enum interest */
    uint32_t events_read;                 /* what this read cost; does not travel */
    const struct facts_digest *digest;    /* not NULL: the summary awaits facts_merge */
};

/* Summaries of recent actors. It belongs to one shard and its thread, and is freed once the last
 * reading that uses it has ended. */
struct facts_cache;
struct facts_cache *facts_cache_new(void);
void facts_cache_free(struct facts_cache *cache);
/* Required whenever events of the actor are removed, as by an erasure. */
void facts_cache_forget(struct facts_cache *cache, struct hash128 customer);
uint64_t facts_cache_bytes(const struct facts_cache *cache);

/* One read of facts: facts_begin and facts_end on the shard's thread, and between them
 * facts_finish on any. */
struct facts_reading {
    struct facts facts; /* complete after facts_finish */
    struct history_copy history;
    /* The rest is private. */
    struct facts_query query;
    struct arena *arena;
    struct arena scratch;
    struct facts_digest *digest;
    bool walks;
    struct customer_history_mark mark;
    struct facts_cache *cache;
    uint64_t erasures;         /* of the cache, at the beginning */
    struct facts_entry *entry; /* for the cache */
};

/* An unknown actor has the facts of a new one. `cache` may be NULL. The facts live in the arena,
 * which has no limit; if the history is not long, they may also borrow from the cache until its
 * next use. The errors of customer_history; facts_end is required even then. */
MUST_USE enum status facts_begin(const struct customer_shard *shard,
                                 struct facts_cache *cache,
                                 const struct facts_query *query, struct arena *arena,
                                 struct facts_reading *out_reading);
MUST_USE enum status facts_finish(struct facts_reading *reading);
/* Accepts a reading that is zeroed or has ended. */
void facts_end(struct facts_reading *reading);

/* A guest who is known to be a customer is no first-time buyer. The account's other facts stay its own. */
static inline void facts_take_account(struct facts *guest, const struct facts *account)
{
    if (account->activity.purchase_days > guest->activity.purchase_days) {
        struct activity activity = account->activity;
        activity.stage = guest->activity.stage;
        guest->activity = activity;
        guest->year_orders = account->year_orders;
    }
}

/* What to ask of the visitor `own->digest->links[link]`. */
static inline struct facts_query facts_link_query(const struct facts *own, uint32_t link)
{
    return (struct facts_query){.customer = own->digest->links[link],
                                .wants = FACTS_DIGEST};
}
/* Completes the facts that `query` returned with a digest. `linked` has the answer to each
 * facts_link_query; a visitor that was unlinked meanwhile adds nothing. SKU ids are borrowed from
 * the digests. TOO_LARGE. */
MUST_USE enum status facts_merge(const struct facts_query *query,
                                 const struct facts *const *linked, struct arena *arena,
                                 struct facts *facts);

/* A history's events within the limits, settled (activity.h), in an arena without a
 * limit. Consent is the caller's to check. */
MUST_USE enum status facts_events(struct history_copy *history,
                                  const struct facts_query *query, struct arena *arena,
                                  struct activity_event **out_events, size_t *out_count);
/* Sets the summary from settled events. The arena has no limit. */
void facts_summarize(const struct activity_event *events, size_t count,
                     const struct facts_query *query, struct arena *arena,
                     struct facts *facts);

#endif
