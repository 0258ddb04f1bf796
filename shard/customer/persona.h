/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A persona is what ties actors together and what they prefer: a customer's linked visitors
 * and sub-profiles, the customer of such a visitor or sub-profile, and preferences. Feature level 2.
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
 *
 * From level 3 on, the visitor's shard also replicates the visitor's events to a *copy*, an actor
 * beside the customer. The visitor keeps its own, so unlinking only has to delete the copy:
 *
 *     appends what follows its end  <-- COPY --    the events from the last confirmed position
 *                                   -- COPIED -->  the copy's end
 *
 * person.h reads a customer and their copies as one history. A merged account is linked like a
 * visitor, and its COPY also withdraws for the customer what was withdrawn under the merged id. The
 * customer's row holds the newest PERSONA_LINKS_MAX links, and each older one is in the
 * row of its copy.
 */
#ifndef SOUK_SHARD_CUSTOMER_PERSONA_H
#define SOUK_SHARD_CUSTOMER_PERSONA_H

#include "shard/base/arena.h"
#include "shard/base/buffer.h"
#include "shard/customer/types.h"

struct customer_shard;

enum {
    PERSONA_LINKS_MAX = 100,
    PERSONA_OLDER_LINKS_MAX = 9900,
    PERSONA_ACCOUNTS_MAX = 16, /* merged into one */
    PERSONA_PROFILES_MAX = 16,
    PERSONA_PREFERENCES_MAX = 32,
    PERSONA_FILTER_BYTES_MAX = 1024,
    PERSONA_RESEND_US = 500 * 1000,
};

enum persona_withdrawn {
    PERSONA_NO_PERSONALIZATION = 1,
    PERSONA_NO_EVIDENCE = 2,
    PERSONA_NO_CONSENT = 3,
    PERSONA_NO_MARKETING = 4, /* only in persona.withdrawing */
};

static inline uint8_t customer_profile_withdrawn(const struct customer_profile *profile)
{
    return (
        uint8_t)((profile->personalization_withdrawn ? PERSONA_NO_PERSONALIZATION : 0) |
                 (profile->evidence_withdrawn ? PERSONA_NO_EVIDENCE : 0));
}

enum persona_link_state {
    PERSONA_LINK_ACTIVE = 1,
    PERSONA_LINK_UPDATING = 2, /* active; the visitor lacks the newest consent */
    PERSONA_LINK_CLAIMING = 3,
    PERSONA_LINK_RELEASING = 4,
    PERSONA_LINK_ERASING = 5,
};

struct persona_link {
    struct hash128 visitor;
    struct slice
        visitor_id; /* while it goes, only if the visitor is to keep withdrawn consent */
    enum persona_link_state state;
    int64_t link_ms;
    uint64_t first_version;
    uint64_t version;
    struct hash128 erasure; /* ERASING: the request whose proof counts the visitor */
    bool
        account; /* level 3: the other end is a merged account, or one of its sub-profiles */
    int64_t account_ms; /* when that account's profile was created; 0: it has none */
    struct hash128
        former; /* level 3, CLAIMING: the owner whose place it takes; zero: none */
};

/* The state of a copy, at both of its ends. Level 3. */
struct persona_copy {
    uint64_t end;  /* the visitor's events below this ordinal are in the copy */
    bool complete; /* it has caught up once, and counts in the visitor's place */
    bool current;  /* at the visitor: there is nothing to send */
    bool is_copy;
    struct hash128 of; /* at the copy: the visitor */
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
    /* Level 3. */
    uint8_t refused; /* by the visitor itself: enum persona_withdrawn */
    uint8_t granted; /* likewise */
    uint8_t kept;    /* what its customer had withdrawn when it was unlinked */
    uint8_t
        withdrawing; /* withdrawn under a merged id, and not yet confirmed by its owner */
    uint32_t refusals;    /* changes of its own consent, to order their messages */
    uint32_t older_links; /* in the rows of their copies */
    uint64_t variant_key; /* assigns experiments in place of the actor's hash; 0: none */
    struct persona_copy copy;
    /* The actor's clear id, for exports. It goes with the last of the row's other contents. */
    struct slice id;
    bool is_visitor; /* whose id that is */

    uint32_t link_bytes; /* of the encoded links; set by decoding */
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

/* The pseudonym of the copy that `owner` keeps of a linked actor. It has the owner's routing hash. */
static inline struct hash128 persona_copy_actor(struct hash128 owner,
                                                struct hash128 linked)
{
    return (struct hash128){
        owner.high, owner.low ^ (hash_mix(linked.high + hash_mix(linked.low)) | 1)};
}

static inline uint64_t persona_variant_key(const struct persona *persona,
                                           struct hash128 actor)
{
    return persona->variant_key != 0 ? persona->variant_key : customer_hash(actor);
}

/* An empty persona is no bytes. */
void persona_encode(struct buffer *value, const struct persona *persona);
/* CHECKSUM, VERSION. */
MUST_USE enum status persona_decode(struct slice value, struct persona *out_persona);
/* The same without the links, given the row's link_bytes. */
MUST_USE enum status persona_decode_unlinked(struct slice value, uint32_t link_bytes,
                                             struct persona *out_persona);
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
    /* Level 3: two messages and a request. */
    PERSONA_COPY = 11,
    PERSONA_COPIED = 12,
    PERSONA_CONSENT = 13,
    PERSONA_FEED_RENEW =
        14, /* level 4; a request to the shard of `actor` (privacy_feed.h) */
};

static inline bool persona_op_is_message(enum persona_op op)
{
    return op >= PERSONA_CLAIM && op <= PERSONA_COPIED;
}

struct persona_command {
    enum persona_op op;
    struct hash128 actor; /* whose shard applies it */
    struct hash128 other; /* the other end of the link */
    struct slice name;    /* the visitor's id, or the preference's name */
    struct slice profile_id;
    enum persona_effect effect;
    struct slice filter;
    uint64_t version;
    uint8_t withdrawn; /* CLAIM, COPY, CONSENT */
    bool owned;        /* REPORT: the visitor belongs to the customer */
    uint64_t events;   /* REPORT: what an ERASE removed */
    uint64_t sessions;
    /* Level 3. */
    bool account; /* LINK */
    int64_t account_ms;
    struct hash128 former; /* LINK, CLAIM */
    uint8_t purposes;      /* CONSENT: those that it sets. COPY: persona.withdrawing */
    uint32_t refusals;     /* COPY, COPIED */
    uint64_t first;        /* COPY: the ordinal that `block` follows on from */
    uint64_t end;          /* COPY, COPIED: the ordinal after the last event */
    bool complete;         /* COPY: it has the newest event. COPIED: the copy's */
    struct slice block;    /* COPY: as in ROW_EVENTS */
    uint64_t variant_key;  /* COPY: the sender's */
    struct slice
        actor_id; /* requests and RELEASE: the clear id of `actor`; may be empty */
};

/* --- Reads ----------------------------------------------------------------------------- */

/* The actor's row for persona_decode; empty if there is none. Borrowed until the next entry. */
struct slice persona_row(const struct customer_shard *shard, struct hash128 actor);
/* The consent of any actor, its own or its customer's: enum persona_withdrawn. */
uint8_t persona_withdrawn(const struct customer_shard *shard, struct hash128 actor);
/* Whether another shard has yet to confirm a change of the actor's links. */
bool persona_unsettled(const struct customer_shard *shard, struct hash128 actor);
/* Whether the link waits for the visitor's shard: for a change, or for the first complete copy. */
bool persona_link_unsettled(const struct customer_shard *shard, struct hash128 owner,
                            struct hash128 visitor);
/* The links that the actor's own row does not hold: older ones, and those of its sub-profiles. The
 * link is borrowed for the call. `holder` is the actor or the sub-profile. */
typedef void persona_link_visit(void *context, struct hash128 holder,
                                const struct persona_link *link);
void persona_other_links(const struct customer_shard *shard, struct hash128 actor,
                         persona_link_visit *visit, void *context);
/* The actor's persona, with only the active links whose events this shard has no complete copy of.
 * Without such links, its cost does not depend on the number of the others. */
void persona_get_uncopied(const struct customer_shard *shard, struct hash128 actor,
                          struct persona *out_persona);
/* The customer, on another routing hash, that the actor or its account is linked or merged to; else zero. */
struct hash128 persona_linked_owner(const struct customer_shard *shard,
                                    struct hash128 actor);
/* False if no account was merged into the actor. */
bool persona_may_have_accounts(const struct customer_shard *shard, struct hash128 actor);

/* --- Messages to other shards; no part of the replicated state --------------------------- */

void persona_set_leads(struct customer_shard *shard, bool leads);
/* Its slices are valid until the next call. */
bool persona_take_message(struct customer_shard *shard, uint64_t now_us,
                          struct persona_command *out_command);
/* When the next message is due; UINT64_MAX if there is none. */
uint64_t persona_message_due_us(const struct customer_shard *shard, uint64_t now_us);
/* Whether events that entries up to `index` gave linked visitors are on their first way to a copy. */
bool persona_copies_awaited(const struct customer_shard *shard, uint64_t index);

#endif
