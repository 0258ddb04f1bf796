/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One customer's triggers, and their encoding. The same bytes are the value of ROW_TRIGGERS and
 * the change in a CUSTOMER_TRIGGERS command. Pure; feature level 2.
 */
#ifndef SOUK_SHARD_CUSTOMER_TRIGGER_H
#define SOUK_SHARD_CUSTOMER_TRIGGER_H

#include "shard/base/arena.h"
#include "shard/base/buffer.h"
#include "shard/customer/types.h"

#define TRIGGER_KEEP_MS (INT64_C(30) * 24 * 60 * 60 * 1000) /* of log time */

enum {
    TRIGGER_SKUS_MAX = 10,
    TRIGGERS_KEPT_MAX = 64, /* per customer */
    TRIGGER_NOTES_MAX = 128,
    TRIGGER_POSITION_SHIFT =
        20, /* a position is a log index and a count within the entry */
};

/* Numbered as souk.v1.TriggerKind, and stored. */
enum trigger_kind {
    TRIGGER_ABANDONED_CART = 1,
    TRIGGER_BACK_IN_STOCK =
        2, /* of a note or candidate: either kind of wishlist trigger */
    TRIGGER_PRICE_DROP = 3,
    TRIGGER_REPLENISHMENT = 4,
    TRIGGER_LAPSING = 5,
    TRIGGER_WELCOME = 6,       /* level 3 */
    TRIGGER_POST_PURCHASE = 7, /* level 3 */
};

enum {
    TRIGGER_KINDS = 8, /* so that a kind indexes an array */
};

struct trigger {
    struct hash128 id;
    enum trigger_kind kind;
    uint64_t
        position; /* set by apply, like created_ms; in a change, not 0 revises a stored one */
    int64_t created_ms;
    int64_t cause_ms; /* of the event that led to it */
    /* None once consent was withdrawn: then it only counts against the cap. */
    const struct slice *sku_ids;
    uint32_t sku_count;
    struct customer_money price;
    struct customer_money previous_price;
    /* Level 3. Both still count against the cap. */
    bool holdout;
    bool withdrawn; /* its cause is gone */
};

static inline bool trigger_is_withdrawn(const struct trigger *trigger)
{
    return trigger->withdrawn ||
           (trigger->sku_count == 0 && trigger->kind != TRIGGER_WELCOME);
}

/* That a cause has had its trigger or, for a wishlist item, what was last seen of it. */
struct trigger_note {
    enum trigger_kind kind;
    uint64_t item; /* hash of the SKU id; 0 for the kinds that have several */
    int64_t cause_ms;
    int64_t changed_ms;
    bool out_of_stock;
    struct customer_money price; /* the one to beat */
};

struct trigger_state {
    uint64_t revision; /* changes with every command; 0: there is no row */
    struct trigger_note *notes;
    uint32_t note_count;
    struct trigger *triggers; /* oldest first */
    uint32_t trigger_count;
};

/* The accounts that were merged into a customer; zeroed without any. */
struct trigger_merges {
    int64_t last_ms;    /* of the last merge */
    int64_t created_ms; /* of the oldest of their profiles; 0 if none had one */
};

struct trigger_cap {
    uint32_t count;
    int64_t window_ms;
};

void trigger_state_encode(struct buffer *value, const struct trigger_state *state);
/* No bytes are the empty state. Slices borrow from `value`. CHECKSUM, VERSION, TOO_LARGE. */
MUST_USE enum status trigger_state_decode(struct slice value, struct arena *arena,
                                          struct trigger_state *out_state);

/* Whether a build of feature level 2 could not decode it. */
bool trigger_state_needs_level_3(const struct trigger_state *state);

/* How many more the customer may get at `now_ms`. */
uint32_t trigger_room(const struct trigger_state *state, struct trigger_cap cap,
                      int64_t now_ms);
bool trigger_state_has(const struct trigger_state *state, struct hash128 id);
/* Of all its triggers. */
uint32_t trigger_state_sku_count(const struct trigger_state *state);

/* Triggers come from the customer's history, so they need both purposes. */
static inline bool trigger_consented(const struct customer_profile *profile)
{
    return profile->marketing_granted && !profile->personalization_withdrawn;
}

#endif
