/* SPDX-License-Identifier: Apache-2.0 */
/* The personas of a shard, and the hooks that the rest of shard/customer calls. */
#ifndef SOUK_SHARD_CUSTOMER_PERSONA_PRIVATE_H
#define SOUK_SHARD_CUSTOMER_PERSONA_PRIVATE_H

#include "shard/base/list.h"
#include "shard/base/map.h"
#include "shard/customer/cold_rows.h"
#include "shard/customer/customer.h"

struct customer_row;

/* What reads would otherwise work out from every link and member. No part of the state. */
struct persona_summary {
    uint64_t cold_epoch; /* the shard's, when it was made */
    uint64_t members;    /* customer_peek.members */
    uint32_t link_bytes;
    bool valid;
    bool members_have_events;
    bool has_uncopied;
    bool may_have_accounts;
};

struct persona_node {
    struct map_node node;
    struct hash128 actor;
    uint8_t *bytes; /* as stored; NULL: the row is yet to be deleted */
    size_t size;
    /* Of the row. */
    bool owned;
    bool leaving;
    bool has_links;
    bool has_preferences;
    bool is_copy;
    bool copy_complete;
    bool withdrawing;
    bool is_plain;     /* it holds only the actor's own consent and id */
    uint8_t withdrawn; /* whatever the reason, except the actor's own profile */
    uint8_t stated;    /* the purposes that the default does not decide */
    uint8_t passed;    /* persona.withdrawn */
    struct hash128 owner;
    uint64_t variant_key;
    uint64_t version;    /* the newest of the row and its links */
    struct list members; /* its sub-profiles and copies */
    struct list member;
    struct persona_summary summary;
    struct list dirty;
    struct list idle;      /* it may leave memory, */
    uint64_t stored_index; /* once this entry is flushed */
    struct list unsettled;
    uint64_t due_us;    /* of the leader: when its messages are sent again */
    uint32_t next_link; /* and how far that has come */
    /* While the actor's copy is behind. No part of the state. */
    struct list copying;
    bool awaited; /* in `to_copy` or `copying` */
    uint64_t copy_due_us;
    uint64_t behind_index; /* the first entry that the copy may lack */
    uint64_t sent_index;   /* the last that a message has covered */
};

struct personas {
    struct map nodes;
    struct cold_rows cold;
    struct list idle;
    uint32_t idle_count;
    uint64_t digest; /* of all rows, the cold ones too */
    struct list dirty;
    struct list unsettled; /* by due_us */
    struct list to_copy;   /* changed, and to be sent at once */
    struct list copying;   /* sent once; by copy_due_us */
    struct list backlog;   /* unanswered, or behind at startup; by copy_due_us */
    uint64_t backlog_us;   /* when the next of those may be sent */
    struct buffer block;   /* of the last COPY */
    uint64_t bytes;
    bool leads;
    struct persona_command *replies; /* sent once; the other shard asks again */
    size_t reply_count;
    size_t reply_capacity;
};

/* persona_store.c */
void personas_init(struct personas *personas, struct store *store);
void personas_close(struct personas *personas);
MUST_USE enum status personas_load(struct customer_shard *shard, struct hash128 actor,
                                   struct slice value);
void personas_collect(struct personas *personas, uint64_t index,
                      struct store_batch *batch);
/* Without a read of the store. A deleted persona has a node until it is collected. */
struct persona_node *persona_node_in_memory(const struct personas *personas,
                                            struct hash128 actor);
/* Gives a cold row its node again. */
struct persona_node *persona_node_restore(struct personas *personas, struct hash128 actor,
                                          const struct persona *persona,
                                          struct slice bytes);
void persona_node_free(struct personas *personas, struct persona_node *node);
/* NULL if the actor has no persona. Borrowed until the next entry or read. */
const struct persona_node *persona_find(const struct customer_shard *shard,
                                        struct hash128 actor);
/* The slices are valid until the actor's next persona_put. */
void persona_get(const struct customer_shard *shard, struct hash128 actor,
                 struct persona *out_persona);
void persona_put(struct customer_shard *shard, struct hash128 actor,
                 const struct persona *persona);
/* Brings the consent of a row up to date with its profile and its persona. */
void persona_refresh_row(struct customer_shard *shard, struct customer_row *row);
void persona_reply(struct personas *personas, const struct persona_command *reply);

static inline const struct persona_node *persona_member(const struct list *link)
{
    return LIST_ENTRY(link, const struct persona_node, member);
}

/* Whether it is a linked visitor or a merged account. */
static inline bool persona_is_linked(const struct persona_node *node)
{
    return node != NULL && node->owned && !node->leaving &&
           node->owner.high != node->actor.high;
}

/* persona_cold.c: the consent of an actor who is not in memory stays in the store */
/* Reads the actor's row if it is cold; else NULL. */
struct persona_node *persona_fetch(struct personas *personas, struct hash128 actor);
/* Reads the cold rows with the least tag from `rank` on. Returns a rank after them, or 0 if no cold row has one. */
uint64_t personas_fetch_next(struct personas *personas, uint64_t rank);
/* After its row was collected or read, or its actor has left memory. `node` may be NULL. */
void persona_note_idle(struct personas *personas, struct persona_node *node);
void persona_note_busy(struct personas *personas, struct persona_node *node);
void personas_evict(struct customer_shard *shard);

/* persona_summary.c */
/* Made on demand, and borrowed until the next entry. */
const struct persona_summary *persona_summary_of(const struct customer_shard *shard,
                                                 const struct persona_node *node);
/* For every change of the actor's persona or run. */
void persona_summary_invalidate(struct customer_shard *shard, struct hash128 actor);
bool link_copied(const struct customer_shard *shard, struct hash128 owner,
                 struct hash128 visitor);

/* link_owner.c: the customer's end of a link */
MUST_USE enum status link_add(struct customer_shard *shard,
                              const struct persona_command *command, bool even_if_merged);
MUST_USE enum status link_release(struct customer_shard *shard,
                                  const struct persona_command *command);
/* True if a clear id went. */
bool link_reported(struct customer_shard *shard, const struct persona_command *report);
/* True if a link went. */
bool link_gone(struct customer_shard *shard, const struct persona_command *gone);
void link_take_copy(struct customer_shard *shard, const struct persona_command *copy);
/* Sends the actor's consent over all of its links. */
void links_update(struct customer_shard *shard, struct hash128 owner);
/* Deletes its copies, and begins to erase the other ends. */
void links_erase(struct customer_shard *shard, struct hash128 owner,
                 struct hash128 request_id);

/* link_visitor.c: the other end */
void visitor_claim(struct customer_shard *shard, const struct persona_command *claim);
void visitor_release(struct customer_shard *shard, const struct persona_command *command,
                     struct customer_outcome *out);
void visitor_copied(struct customer_shard *shard, const struct persona_command *copied);
void visitor_set_consent(struct customer_shard *shard,
                         const struct persona_command *command);
/* After an event or a change of its own consent. True if the actor has a copy to update. */
bool visitor_changed(struct customer_shard *shard, struct hash128 actor, bool consent);

/* After a profile write that withdraws these purposes. A merged account passes them to its owner. */
void visitor_withdraw(struct customer_shard *shard, struct hash128 actor,
                      uint8_t purposes);

/* link_sender.c: when and what the leader sends to copies */
void sender_schedule(struct customer_shard *shard, struct persona_node *node,
                     const struct persona *persona);
/* After a confirmation or a new claim, which the messages under way do not cover. */
void sender_continue(struct customer_shard *shard, struct hash128 actor);
bool sender_take(struct customer_shard *shard, uint64_t now_us,
                 struct persona_command *out);
uint64_t sender_due_us(const struct customer_shard *shard);

/* persona_apply.c */
/* Decides a request or a message; `out->erased.log_index` is set if personal data left. */
void persona_apply(struct customer_shard *shard, const struct persona_command *command,
                   struct customer_outcome *out);
/* The same for a client's request. ALREADY_EXISTS for the preferences of a merged account. */
void persona_request(struct customer_shard *shard, const struct persona_command *command,
                     struct customer_outcome *out);
/* The same for a row of an import. */
void persona_import(struct customer_shard *shard, const struct persona_command *command,
                    struct customer_outcome *out);
/* After a command has succeeded: keeps its actor_id, if the actor has a persona and no profile. */
void persona_keep_id(struct customer_shard *shard, const struct persona_command *command);
/* OK, INVALID or QUANTITY_LIMIT for an event whose `customer` is a sub-profile's pseudonym. */
MUST_USE enum status persona_event_check(const struct customer_shard *shard,
                                         const struct customer_event *event);
/* Creates the sub-profile unless it exists. There must be room. */
void persona_profile_add(struct customer_shard *shard, struct hash128 customer,
                         struct slice profile_id);
/* Passes the customer's consent on, after a profile write. */
void persona_consent_pass(struct customer_shard *shard, struct hash128 customer);
/* Erases an actor with its sub-profiles and preferences, and begins to erase its links. `by` is the
 * owner whose erasure this is part of, or else the actor. */
void persona_erase(struct customer_shard *shard, struct hash128 actor, struct hash128 by,
                   struct hash128 request_id, struct customer_erasure *out_erased);
/* The actor's persona, with a customer's consent even if the row is new. */
void persona_get_for_change(const struct customer_shard *shard, struct hash128 actor,
                            struct persona *out_persona);
void persona_note_erased(const struct customer_shard *shard,
                         struct customer_outcome *out);

#endif
