/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The persona in a recommendation's CONTEXT stage. If the request names a sub-profile, or the
 * customer's context lists links, a second round reads those actors. Other requests take one
 * round, and nothing here allocates for them.
 */
#ifndef SOUK_SERVER_COORDINATOR_RECOMMEND_PERSONA_H
#define SOUK_SERVER_COORDINATOR_RECOMMEND_PERSONA_H

#include "server/coordinator/recommend_preference.h"
#include "shard/customer/customer.h"

struct recommend_ask;
struct recommend_flow;
struct recommend_members;
struct recommend_reply;

enum {
    RECOMMEND_LINKS_MAX = 8, /* the most recently linked; facts come from all */
};

struct recommend_persona {
    struct recommend_members *members;         /* NULL: there is no second round */
    struct recommend_preferences *preferences; /* NULL: none */
    uint64_t unheard; /* customer shards that missed it: a bit per place */
};

/* The actor whose history the recommendation is for. */
struct hash128 recommend_persona_actor(const struct recommend_plan *plan);

/* The flow's hooks, in the order of their calls. False past the arena's limit, but for
 * recommend_persona_enter: true if it began the second round or failed the flow. */
bool recommend_persona_take(struct recommend_flow *flow, const struct recommend_ask *ask,
                            const struct recommend_reply *reply);
bool recommend_persona_enter(struct recommend_flow *flow);
/* A linked visitor's facts or impressions. */
void recommend_persona_take_linked(struct recommend_flow *flow,
                                   const struct recommend_ask *ask,
                                   const struct recommend_reply *reply);
/* The events of linked visitors that recommend_persona_close has to merge. */
uint64_t recommend_persona_events(const struct recommend_flow *flow);
bool recommend_persona_close(struct recommend_flow *flow);
void recommend_persona_note_unheard(struct recommend_flow *flow);

#endif
