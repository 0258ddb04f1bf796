/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the actor's consent, session, history, facts and impressions, as far as they are needed.
 * In the same round the SKU shards resolve aliases and GTINs. A second round reads the request's
 * sub-profile or the linked visitors that the customer's shard has no copy of. Under the id of a merged
 * account, the first round is repeated for the account that remains. */
#ifndef SOUK_SERVER_PIPELINE_CONTEXT_H
#define SOUK_SERVER_PIPELINE_CONTEXT_H

#include "server/pipeline/lookup.h"

enum {
    CONTEXT_LINKS_MAX = 8, /* the most recently linked; facts come from all */
};

struct impression_list {
    const struct customer_impression *items; /* by SKU hash */
    uint32_t count;
};

/* A sub-profile or linked visitor. */
struct context_member {
    struct hash128 actor;
    const struct customer_context *context; /* NULL: no reply */
    struct impression_list impressions;
    bool impressions_missing;
};

struct stage_context {
    struct recommend_plan
        *plan; /* gets the SKUs behind its aliases, and the remaining account */

    const struct customer_context *customer; /* or the sub-profile; NULL: not read */
    const struct customer_actions *actions;  /* may be NULL */
    const struct customer_context *with_preferences; /* NULL: there are none */
    const struct facts *facts;                       /* NULL: not needed, or late */
    uint64_t variant_key;                            /* assigns experiments */
    struct hash128 linked_to; /* the customer of a linked visitor; else zero */
    struct impression_list impressions;
    struct context_member *members;
    uint32_t member_count;
    const struct facts *
        *linked_facts; /* one per link of `facts`, NULL if late; or NULL */

    struct sku_lookup aliases;
    bool members_asked;
    struct hash128 account; /* like `linked_to`, also for a public page */
    bool account_asked;
    struct hash128 owner; /* of a merged account; else zero */
    bool owner_asked;
};

/* The actor or sub-profile whose history the recommendation is for. */
struct hash128 context_actor(const struct recommend_plan *plan);
unsigned context_shard(const struct recommend_plan *plan, struct hash128 actor);
/* Whether this context of the plan's actor or sub-profile says that the account was merged. */
bool context_names_owner(const struct recommend_plan *plan,
                         const struct persona *persona);
bool context_needs(const struct recommend_plan *plan, enum recommend_needs needs);
/* The history that sources and seeds use. */
enum recommend_actions context_actions_used(const struct recommend_plan *plan);
/* The one that runs on the requested placement, if the request can take part. */
const struct experiment *context_experiment(const struct stage_env *env);
/* How far back frequency caps look; 0: there are none. */
int64_t context_cap_window_ms(const struct recommend_plan *plan);
/* The facts that the merchandising document asks about; 0: none. */
uint32_t context_facts_wanted(const struct recommend_plan *plan);

#endif
