/* SPDX-License-Identifier: Apache-2.0 */
/* The requests and responses about customers: profiles, facts, impressions, personas and triggers. */
#ifndef SOUK_SHARD_QUERY_CUSTOMER_TYPES_H
#define SOUK_SHARD_QUERY_CUSTOMER_TYPES_H

#include "shard/customer/customer.h"
#include "shard/customer/impressions.h"
#include "shard/insight/facts.h"
#include "shard/query/query.h"
#include "shard/trigger/decision.h"

struct profiles_query {
    struct slice after;
    uint32_t count;
    /* Level 3: the profiles have their records, and pages of visitors' consent follow. */
    bool personas;
};

struct facts_request {
    struct facts_query query;
    /* 0 reads query.customer. Otherwise up to so many customers after that one are listed. */
    uint32_t page_size;
};

/* Customers with a profile and personalization consent. The work per page is bounded, so a
 * page may be short, or empty, and not the last. */
struct facts_page {
    struct facts *facts;
    uint32_t count;
    struct hash128 last; /* query->customer of the next page */
    bool complete;
};

/* The response for one customer, which reports and trigger scans also embed. activity.history does not
 * travel. */
MUST_USE enum status facts_response_pack(const struct facts *facts, struct arena *arena,
                                         struct slice *out_response);
MUST_USE enum status facts_response_unpack(struct slice response, struct arena *arena,
                                           struct facts *out_facts);

struct impressions_query {
    struct hash128 actor;
    int64_t after_ms;
};

struct actor_impressions {
    const struct customer_impression *impressions;
    uint32_t count;
};

/* Returns whether the query reads an actor's impressions, and whose. */
bool impressions_query_actor(const struct replica_message_query *query,
                             struct hash128 *out_actor);

/* What a read waits for, until shortly before its deadline. The numbers travel. */
enum persona_wait {
    PERSONA_WAIT_NONE = 0,
    PERSONA_WAIT_ALL = 1,     /* every change of the actor's links is confirmed */
    PERSONA_WAIT_VISITOR = 2, /* that of one link, and its first copy */
    PERSONA_WAIT_COPIES = 3,  /* level 3: persona_copies_awaited, for the whole shard */
};

struct persona_query {
    struct hash128 actor;
    enum persona_wait wait;
    struct hash128 visitor;
    bool counts;       /* of stored events; may read the store */
    bool evicted_only; /* level 3: the counts leave out the events in memory */
    bool all_links;    /* also those that the actor's row does not hold */
    uint64_t index;    /* PERSONA_WAIT_COPIES */
};

/* An older link, or one of a sub-profile. */
struct persona_other_link {
    struct hash128 visitor;
    struct slice id;
    int64_t link_ms;
    bool account;
    struct hash128 holder; /* the actor or the sub-profile */
    int64_t account_ms;
};

/* Index 0 is the actor, and 1 + i its sub-profile i. */
struct persona_view {
    struct persona persona; /* the actor's */
    struct slice rows[1 + PERSONA_PROFILES_MAX];
    uint64_t event_counts[1 + PERSONA_PROFILES_MAX];
    bool counted;                           /* the query asked for event_counts */
    struct persona_other_link *other_links; /* oldest first */
    uint32_t other_link_count;
    uint8_t withdrawn;
    bool unsettled; /* the wait ran out */
};

/* Returns whether the query reads a persona, and what it waits for has not happened yet. */
bool persona_query_waits(const struct customer_shard *shard,
                         const struct replica_message_query *query);

enum {
    TRIGGER_SCAN_SKUS_MAX = 1000, /* of all candidates and dismissals of a page */
};

/* Pages of triggers are bounded by their work, so one may be empty and not the last. */
struct trigger_scan_page {
    struct trigger_subject *subjects;
    uint32_t count;
    struct hash128 last; /* `after` of the next page */
    bool complete;
};

struct trigger_scan_request {
    struct hash128 after;
    int64_t now_ms;
    struct trigger_rules rules;
    uint32_t facts_wants; /* of each subject */
};

/* Reads the triggers at or after a position, without withdrawn ones. With a customer, it reads all that
 * are stored for them, as one page. */
struct trigger_feed_query {
    uint64_t from;
    bool include_holdout;
    struct hash128 customer;
};

struct trigger_feed_page {
    struct trigger *triggers;
    struct slice *customer_ids; /* of each */
    uint32_t count;
    uint64_t next;   /* `from` of the next page; 0 after the last */
    int64_t next_ms; /* no later trigger was created before this */
};

#endif
