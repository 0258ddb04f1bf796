/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What can be asked of a customer shard through its log: one struct per command, filled
 * by the service edge, carried by the replica's codec, decided by customer_apply.
 *
 * A command is borrowed: its slices and arrays live until the call returns. Apply checks
 * everything again that the edge has checked: an old log may hold anything.
 */
#ifndef SOUK_SHARD_CUSTOMER_COMMAND_H
#define SOUK_SHARD_CUSTOMER_COMMAND_H

#include "shard/base/sale.h"
#include "shard/customer/persona.h"
#include "shard/customer/trigger.h"
#include "shard/customer/types.h"

enum customer_command_kind {
    CUSTOMER_RECORD = 1,       /* events, each decided by itself */
    CUSTOMER_UPSERT = 2,       /* a profile, whole */
    CUSTOMER_REQUEST_SEAL = 3, /* GetOutcome: an unknown request becomes CANCELLED */
    CUSTOMER_TICK = 4,         /* by the leader: only lets log time pass */
    CUSTOMER_ERASE = 5,        /* all that is known of one customer or visitor goes */
    CUSTOMER_TRIM = 6, /* level 2, by the leader: the oldest state leaves memory */
    /* Level 2: struct persona_command. Only the first is refused when space is short. */
    CUSTOMER_PERSONA_ADD = 7,
    CUSTOMER_PERSONA = 8,
    CUSTOMER_TRIGGERS = 9, /* level 2: what the scanner decided for one customer */
    CUSTOMER_SALE = 10,    /* level 3: a report from the shard of an order */
    CUSTOMER_REBUILD = 11, /* level 3: asks for a rebuild of the evidence */
    CUSTOMER_RESTORE = 12, /* level 3, by the leader: a step of a rebuild */
};

/* What makes a command exactly-once. Events are so by event_id, or by import line. */
enum customer_identity_kind {
    CUSTOMER_IDENTITY_NONE = 0,    /* RECORD of events that carry an event_id; TICK */
    CUSTOMER_IDENTITY_REQUEST = 1, /* UPSERT, ERASE, REQUEST_SEAL */
    CUSTOMER_IDENTITY_IMPORT = 2,  /* UPSERT, RECORD: remembered without expiry */
};

struct customer_identity {
    enum customer_identity_kind kind;
    /* REQUEST */
    uint64_t anchor;           /* customer_hash of the profile's pseudonym */
    struct hash128 request_id; /* hash128(request id, 0) */
    uint64_t fingerprint;      /* customer_upsert_fingerprint, customer_erase_... */
    int64_t request_ms;        /* from the UUIDv7, or request_time */
    uint32_t attempt;          /* carried for symmetry; no outcome here is replaceable */
    /* IMPORT; line and prev_line only for UPSERT (events carry their own) */
    struct hash128 import_id;
    uint64_t line;
    uint64_t prev_line;
    /* Lanes of this shard, and refused lines in them, from the settings of these names;
     * see import_lane.h. */
    uint32_t imports_max;
    uint32_t imports_refused_max;
};

struct customer_record {
    const struct customer_event *events;
    uint32_t event_count;
    /* An event_id that came with an import is known for ever, and one of an import is
     * looked up like any other. False in older logs: it was not, then. */
    bool imported_ids;
};

/* Writes the profile whole, but for consent where it is to stay as it is. */
struct customer_upsert {
    struct hash128 customer;
    struct customer_profile profile; /* etag, times and event_count are ignored */
    uint64_t etag;                   /* 0: unconditional; else it must exist with it */
    bool
        consent_kept; /* as it stands, granted for a new customer; the flags are ignored */
    uint32_t attributes_max;
    /* Level 2. Just the attributes of these names are written, or removed if the profile
     * lacks them. */
    bool merges;
    const struct slice *merged_names;
    uint32_t merged_count;
    bool personalization_kept; /* level 2: consent_kept for one purpose */
    bool evidence_kept;
    bool marketing_written; /* level 2: otherwise marketing consent stays as it is */
};

/* The pseudonym alone: an erasure never brings the clear id into the log. */
struct customer_erase {
    struct hash128 customer;
    /* Level 3. For the proof: the events of all erased actors that are only in the store, as the
     * caller has just read them. Not in the fingerprint, because a retry finds none. */
    uint64_t evicted_events;
};

enum {
    CUSTOMER_SESSION_ITEMS_MOST = 10000,
};

/* The limits of sessions, in place of the node's settings. All zero: none. */
struct customer_limits {
    uint32_t gap_ms;
    uint32_t items_max;
    uint32_t sessions_max; /* per virtual bucket */
    uint32_t
        opt_in; /* level 3, 0 or 1: consent that was never stated counts as withdrawn */
};

/* Log times; what is older leaves, and 0 changes nothing. customer_trim_plan chooses them. */
struct customer_trim {
    int64_t
        evidence_before_ms; /* actors whose last event is older, and older event ids */
    int64_t ids_before_ms;  /* event ids */
    int64_t requests_before_ms; /* request ids */
    int64_t purge_before_ms;    /* stored events, once their actor has left memory */
    struct customer_limits limits;
    uint64_t sweep_to; /* actors below this rank get the limits now; 0: all (limits.c) */
    /* Level 3: these actors leave too, unless they have had an event since. */
    struct slice evicted; /* be64(high) be64(low) of each */
    int64_t evicted_before_ms;
    uint32_t evicted_values; /* bit v: one of them has the value v */
};

/* Who leaves memory first. */
enum customer_value {
    CUSTOMER_VALUE_VISITOR, /* has only looked */
    CUSTOMER_VALUE_SHOPPER, /* has a cart, a wish, a rating, a profile or a login */
    CUSTOMER_VALUE_BUYER,
    CUSTOMER_VALUES,
};

/* Where the rebuilding of a shard's evidence stands (rebuild_plan.c). */
struct customer_rebuild {
    bool requested;
    uint32_t stage;          /* 1 + the value that this pass restores; 0: none runs */
    uint32_t round;          /* counts the passes of the stage */
    struct hash128 position; /* the highest actor yet to come; zero: the pass is over */
    int64_t floor_ms;        /* actors whose last event is older stay evicted */
    int64_t next_ms;         /* none begins by itself before */
    int64_t pause_ms;        /* which is so long after the last one that did */
};

/* Stored events of an actor. */
struct customer_piece {
    struct hash128 actor;
    uint64_t ordinal;   /* of the first */
    struct slice block; /* row_events_open */
    bool oldest;        /* the actor has no earlier ones */
};

/* It applies only to the state that it was planned on. */
struct customer_restore {
    uint64_t version;                    /* row_cache.version */
    const struct customer_piece *pieces; /* ascending */
    uint32_t piece_count;
    uint32_t cold; /* row_cache.cold and .rebuild after the step */
    struct customer_rebuild rebuild;
};

/* It applies only to the state that it was decided on, so it needs no request id. */
struct customer_triggers {
    struct hash128 customer;
    uint64_t etag;        /* of the profile */
    uint64_t history_end; /* customer_peek.version */
    struct trigger_cap cap;
    /* A trigger_state: the revision that was read, all notes, and the new triggers. */
    struct slice change;
};

struct customer_command {
    enum customer_command_kind kind;
    struct customer_identity identity;
    int64_t erased_ms; /* level 4: when an erasure that is replayed took place; else 0 */
    union {
        struct customer_record record;
        struct customer_upsert upsert;
        struct customer_erase erase;
        struct customer_trim trim;
        struct persona_command persona;
        struct customer_triggers triggers;
        struct sale_report sale;
        struct customer_restore restore;
    };
};

static inline enum customer_command_kind customer_persona_kind(enum persona_op op)
{
    return op <= PERSONA_PREFERENCE_SET || op == PERSONA_COPY ? CUSTOMER_PERSONA_ADD
                                                              : CUSTOMER_PERSONA;
}

/* The write that withdraws these purposes (enum persona_withdrawn) and changes nothing else. */
struct customer_upsert customer_withdrawal(struct hash128 customer,
                                           struct slice customer_id, uint8_t purposes);

/* 64 bits over what the caller asked for in canonical form, without the identity. */
uint64_t customer_upsert_fingerprint(const struct customer_upsert *upsert);
uint64_t customer_erase_fingerprint(const struct customer_erase *erase);

/* What apply refuses without looking at its state: OK, or INVALID with field and message.
 * For the edge, before append; apply runs it again. `problem` may be NULL. */
MUST_USE enum status customer_event_check(const struct customer_event *event,
                                          struct problem *problem);
/* Level 3: an impression or click of a response that showed no SKU, such as a banner. */
bool customer_event_is_of_content(const struct customer_event *event);
MUST_USE enum status customer_upsert_check(const struct customer_upsert *upsert,
                                           struct problem *problem);

#endif
