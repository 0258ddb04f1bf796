/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A persona is what ties actors together and what they prefer: a customer's linked visitors
 * and sub-profiles, the customer of such a visitor or sub-profile, and preferences. Events
 * never move; readers combine the actors. Feature level 2.
 *
 * A sub-profile is on its customer's shard and changes in the same entry. A visitor is on any
 * shard. The customer's row holds the wanted state of each link, and its leader resends it
 * until the visitor's shard has reported back:
 *
 *     customer's shard                        visitor's shard
 *     LINK, a change of consent  -- CLAIM -->    takes the owner and consent, or refuses
 *     UNLINK                     -- RELEASE -->  drops the owner
 *     erasure                    -- ERASE -->    erases the visitor
 *     settles the link           <-- REPORT --
 *
 *     drops the link             <-- GONE --     erasure of the visitor; resent likewise
 *                                -- RELEASE -->
 *
 * Versions make late and repeated messages harmless. While a link is ACTIVE its visitor
 * belongs to no other customer.
 */
#ifndef SOUK_SHARD_CUSTOMER_PERSONA_H
#define SOUK_SHARD_CUSTOMER_PERSONA_H

#include "shard/base/arena.h"
#include "shard/base/buffer.h"
#include "shard/customer/types.h"

struct customer_shard;

enum {
    PERSONA_LINKS_MAX = 100,
    PERSONA_PROFILES_MAX = 16,
    PERSONA_PREFERENCES_MAX = 32,
    PERSONA_FILTER_BYTES_MAX = 1024,
    PERSONA_RESEND_US = 500 * 1000,
};

enum persona_withdrawn {
    PERSONA_NO_PERSONALIZATION = 1,
    PERSONA_NO_EVIDENCE = 2,
};

enum persona_link_state {
    PERSONA_LINK_ACTIVE = 1,
    PERSONA_LINK_UPDATING = 2, /* active; the visitor lacks the newest consent */
    PERSONA_LINK_CLAIMING = 3,
    PERSONA_LINK_RELEASING = 4,
    PERSONA_LINK_ERASING = 5,
};

struct persona_link {
    struct hash128 visitor;
    struct slice visitor_id; /* empty once it is being released or erased */
    enum persona_link_state state;
    int64_t link_ms;
    uint64_t first_version;
    uint64_t version;
    struct hash128 erasure; /* ERASING: the request whose proof counts the visitor */
};

/* Numbered as souk.v1.PreferenceEffect. */
enum persona_effect {
    PERSONA_PREFER = 1,
    PERSONA_ONLY = 2,
    PERSONA_NEVER = 3,
};

struct persona_preference {
    struct slice name;
    enum persona_effect effect;
    struct slice filter;
};

/* One actor's row. Slices borrow from the stored bytes. */
struct persona {
    bool owned;   /* a linked visitor or a sub-profile */
    bool leaving; /* an erased visitor whose customer does not know yet */
    struct hash128 owner;
    uint8_t withdrawn; /* the customer's consent: enum persona_withdrawn */
    uint64_t version;  /* the newest that was sent or, if owned, received */
    uint32_t link_count;
    uint32_t profile_count;
    uint32_t preference_count;
    struct persona_link links[PERSONA_LINKS_MAX]; /* most recently linked last */
    struct slice profiles[PERSONA_PROFILES_MAX];
    struct persona_preference preferences[PERSONA_PREFERENCES_MAX];
};

static inline bool persona_same(struct hash128 a, struct hash128 b)
{
    return a.high == b.high && a.low == b.low;
}

static inline bool persona_link_active(const struct persona_link *link)
{
    return link->state == PERSONA_LINK_ACTIVE || link->state == PERSONA_LINK_UPDATING;
}

/* The pseudonym of a customer's sub-profile, and the reverse. Both have the same routing hash. */
static inline struct hash128 persona_profile_actor(struct hash128 actor,
                                                   struct slice profile_id)
{
    return (struct hash128){actor.high, actor.low ^ hash64(profile_id, actor.high)};
}

/* An empty persona is no bytes. */
void persona_encode(struct buffer *value, const struct persona *persona);
/* CHECKSUM, VERSION. */
MUST_USE enum status persona_decode(struct slice value, struct persona *out_persona);
/* The index of the link, or link_count. */
uint32_t persona_link_find(const struct persona *persona, struct hash128 visitor);

/* --- Commands -------------------------------------------------------------------------- */

/* The numbers are in the log. */
enum persona_op {
    /* Requests of clients. The first two are of kind CUSTOMER_PERSONA_ADD. */
    PERSONA_LINK = 1,
    PERSONA_PREFERENCE_SET = 2,
    PERSONA_PREFERENCE_DELETE = 3,
    PERSONA_PROFILE_DELETE = 4,
    PERSONA_UNLINK = 5,
    /* Messages between shards; they have no request id. */
    PERSONA_CLAIM = 6,
    PERSONA_RELEASE = 7,
    PERSONA_ERASE = 8,
    PERSONA_REPORT = 9,
    PERSONA_GONE = 10,
};

struct persona_command {
    enum persona_op op;
    struct hash128 actor; /* whose shard applies it */
    struct hash128 other; /* the other end of the link */
    struct slice name;    /* the visitor's id, or the preference's name */
    struct slice profile_id;
    enum persona_effect effect;
    struct slice filter;
    uint64_t version;
    uint8_t withdrawn; /* CLAIM */
    bool owned;        /* REPORT: the visitor belongs to the customer */
    uint64_t events;   /* REPORT: what an ERASE removed */
    uint64_t sessions;
};

/* --- Reads ----------------------------------------------------------------------------- */

/* The actor's row for persona_decode; empty if there is none. Borrowed until the next entry. */
struct slice persona_row(const struct customer_shard *shard, struct hash128 actor);
/* The consent of any actor, its own or its customer's: enum persona_withdrawn. */
uint8_t persona_withdrawn(const struct customer_shard *shard, struct hash128 actor);
/* Whether another shard has yet to confirm a change of the actor's links. */
bool persona_unsettled(const struct customer_shard *shard, struct hash128 actor);

/* --- Messages to other shards; no part of the replicated state --------------------------- */

void persona_set_leads(struct customer_shard *shard, bool leads);
bool persona_take_message(struct customer_shard *shard, uint64_t now_us,
                          struct persona_command *out_command);
/* When the next message is due; UINT64_MAX if there is none. */
uint64_t persona_message_due_us(const struct customer_shard *shard, uint64_t now_us);

#endif
