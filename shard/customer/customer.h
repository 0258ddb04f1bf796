/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The state machine of one customer shard: profiles, consent, events, sessions and the
 * memory of event ids, requests and imports. Deterministic: the same entries in the same
 * order make the same state (customer_digest) and the same outcomes on every replica. No
 * clock, chance, thread or float; apply never reads the disk. Design: recommender.md.
 *
 * Called by shard/replica on the loop that owns the shard; one thread at a time. Order:
 *
 *     customer_new(options, sink); customer_load           at start
 *     customer_entry_begin; customer_apply...; customer_entry_end   per log entry
 *     customer_collect(batch); ...; customer_flushed       per flush, between entries
 *     customer_get, customer_history, customer_read_context any time between entries
 *
 * Sessions are a pure function of a customer's sorted events (session.h). Whenever they
 * change, the sink is told, during customer_load too, so what listens (shard/recommend)
 * always equals a rebuild from scratch.
 *
 * Entries at or below the index of the last flushed batch must not be applied again: the
 * replica writes its applied index into the same batch as customer_collect.
 */
#ifndef SOUK_SHARD_CUSTOMER_CUSTOMER_H
#define SOUK_SHARD_CUSTOMER_CUSTOMER_H

#include "shard/base/arena.h"
#include "shard/base/digest_part.h"
#include "shard/customer/command.h"
#include "shard/customer/session.h"

struct customer_shard;
struct store;
struct store_batch;

enum {
    /* Log time for which a repeated event_id is a duplicate. */
    CUSTOMER_EVENT_ID_KEEP_MS = 7 * 24 * 60 * 60 * 1000,
    /* Log time that a request id is remembered for. */
    CUSTOMER_REQUEST_KEEP_MS = 24 * 60 * 60 * 1000,
    CUSTOMER_REQUEST_KEEP_LEAST_MS = 10 * 60 * 1000,
    /* Newest events of one customer that make sessions; older ones stay in the history. */
    CUSTOMER_EVIDENCE_EVENTS_MAX = 1024,
    CUSTOMER_LASTING_EVENTS_MAX =
        1024, /* older purchases and dismissals that reads still see */
    CUSTOMER_LEFT_OUT_MAX = 4096, /* items of older ones that are told apart */
    CUSTOMER_LEFT_OUT_ANY = 0,    /* in the place of more: it may be any */
    /* What an occurred time may differ from log time by. */
    CUSTOMER_CLOCK_AHEAD_MS = 5 * 60 * 1000,
    CUSTOMER_CLOCK_BEHIND_DAYS = 3653, /* ten years */
};

enum {
    CUSTOMER_IDLE_ROWS_DEFAULT = 1024,
};

struct customer_options {
    uint64_t shard_id;
    struct customer_range range;
    uint64_t hash_seed;  /* the cluster's */
    struct store *store; /* borrowed; read by load and history only */
    /* All of these decide outcomes: equal on all replicas of a shard. The three caps refuse
     * at level 1 only; at level 2 event_ids_max is where customer_trim_plan forgets ids. */
    int64_t session_gap_ms;     /* setting session_gap_s */
    uint32_t session_items_max; /* distinct items; longer sessions are no evidence */
    uint32_t sessions_max;      /* the sink's, until the log sets another */
    uint64_t event_ids_max;     /* event ids remembered; 0: CUSTOMER_EVENT_IDS_DEFAULT */
    uint64_t requests_max;      /* requests remembered; 0: CUSTOMER_REQUESTS_DEFAULT */
    uint64_t memory_events_max; /* evidence events held in memory; 0: the default */
    uint32_t
        idle_rows_max; /* orders, and idle visitors' consent, that stay in memory; 0: the default */
};

enum {
    CUSTOMER_EVENT_IDS_DEFAULT = 16 * 1000 * 1000,     /* at 32 bytes each */
    CUSTOMER_REQUESTS_DEFAULT = 1000 * 1000,           /* at 128 bytes each */
    CUSTOMER_MEMORY_EVENTS_DEFAULT = 64 * 1000 * 1000, /* at 40 bytes each */
};

/* The sink is copied; its context must outlive the shard. */
struct customer_shard *customer_new(const struct customer_options *options,
                                    const struct customer_sink *sink);
void customer_free(struct customer_shard *shard);

/* Rebuilds memory from the rows of the range in the store, into a fresh shard, and tells
 * the sink every session. CHECKSUM or VERSION when a row is damaged or too new. */
MUST_USE enum status customer_load(struct customer_shard *shard);

/* --- Apply ------------------------------------------------------------------------- */

/* `log_ms` never lies below that of the entry before; a lower one counts as equal. */
void customer_entry_begin(struct customer_shard *shard, uint64_t index, int64_t log_ms);
/* The level whose rules decide the commands that follow; level 1 until it is set. */
void customer_set_feature_level(struct customer_shard *shard, uint32_t feature_level);

struct customer_event_outcome {
    /* OK: stored, or a duplicate. INVALID, EPOCH_CHANGED (another shard's customer),
     * REQUEST_ID_EXPIRED (a UUIDv7 event_id at or below the floor), OVERLOADED (a memory
     * limit; try again later), SEQUENCE_GAP, QUANTITY_LIMIT (too many imports,
     * or refused lines: the line was not decided; or too many sub-profiles: it was, and is
     * `expected_line`). */
    enum status status;
    bool duplicate;         /* seen before; nothing was done now */
    uint64_t expected_line; /* SEQUENCE_GAP: the lane's last line; resume after it */
};

struct customer_outcome {
    /* RECORD: OK, the events speak for themselves. UPSERT: OK, INVALID, ETAG_MISMATCH,
     * EPOCH_CHANGED, REQUEST_ID_REUSED, REQUEST_ID_EXPIRED, OVERLOADED, SEQUENCE_GAP,
     * QUANTITY_LIMIT, CANCELLED (sealed before). REQUEST_SEAL: the remembered outcome
     * with `replayed`, or CANCELLED: never applied, and never will be. ERASE: OK, also for
     * a customer nobody knows, EPOCH_CHANGED, and what request ids end with. */
    enum status status;
    bool replayed;
    bool duplicate; /* an import line applied before */
    bool created;   /* UPSERT: the profile is new */
    bool unsettled; /* UPSERT, ERASE: persona_unsettled. Else persona_copies_awaited. */
    /* Level 3. */
    bool may_have_evicted; /* UPSERT: the profile counts only the events in memory */
    bool granted; /* UPSERT: the stored profile lacked a consent that it has now */
    bool
        of_erased; /* with `duplicate`: the line was skipped, because its actor was erased */
    uint64_t expected_line;
    /* UPSERT and ETAG_MISMATCH; in the arena. Empty in a replay of one who was erased. */
    struct customer_profile profile;
    struct customer_erasure erased;        /* ERASE; a replay repeats it */
    struct customer_event_outcome *events; /* RECORD; in the arena, one per event */
    uint32_t event_count;
    uint32_t stored;
    uint32_t duplicates;
};

/* Decides one command. Never fails: a refusal is an outcome. The arena has no limit. */
void customer_apply(struct customer_shard *shard, const struct customer_command *command,
                    struct arena *arena, struct customer_outcome *out);
/* Derives the sessions of all customers that the entry touched and tells the sink; those
 * of erased ones leave, and so do the customers. */
void customer_entry_end(struct customer_shard *shard);

/* The occurred time as it is stored: within [log time - 10 years, log time + 5 min]; a
 * line of an import is history, not a clock, and may go back to 1970. */
int64_t customer_clamp_ms(int64_t occurred_ms, int64_t log_ms, bool imported);

/* --- Before append (the leader) ------------------------------------------------------
 */
/* Level 1: OK, or OVERLOADED: so many more events (or a request, for 0) pass a cap. */
MUST_USE enum status customer_room(const struct customer_shard *shard,
                                   uint32_t event_count);

/* Bytes in memory, by what frees them. */
struct customer_usage {
    uint64_t fixed_bytes;    /* profiles and SKU ids: nothing does */
    uint64_t evidence_bytes; /* events of actors, and event ids */
    uint64_t request_bytes;
    /* Log time since which all are kept; 0: none has left before its time. */
    int64_t evidence_from_ms;
    int64_t ids_from_ms;
    int64_t requests_from_ms;
    uint64_t actors;       /* with events in memory */
    bool evicted;          /* a rebuild may find events that are not */
    uint64_t caps_percent; /* of the fullest cap of level 1 */
    uint64_t imports;
    uint64_t imports_refused;
};
struct customer_usage customer_usage(const struct customer_shard *shard);

struct customer_allowance {
    uint64_t evidence_bytes;
    uint64_t index_bytes; /* of them in use by the sink, for the same actors */
    uint64_t request_bytes;
    int64_t retention_ms; /* 0: keep */
    /* Level 3. */
    uint64_t rebuild_bytes; /* what a rebuild may fill; 0: it has to wait */
    bool unanimous;         /* every voter has said what it can afford */
    size_t step_bytes;      /* of actors or events in one command; at least 2048 */
};
/* The next CUSTOMER_TRIM, a bounded step towards the allowance; false when none is due at
 * the leader's bounded time, and always at level 1. */
bool customer_trim_plan(const struct customer_shard *shard,
                        const struct customer_allowance *allowance, int64_t bounded_ms,
                        struct customer_trim *out_trim);
/* Level 3: adds to that trim the actors that it evicts. The arena has no limit. */
void customer_eviction_plan(const struct customer_shard *shard,
                            const struct customer_allowance *allowance,
                            struct arena *arena, struct customer_trim *trim);
/* The log time at which the next CUSTOMER_RESTORE is due; INT64_MAX: none is. */
int64_t customer_rebuild_due_ms(const struct customer_shard *shard,
                                const struct customer_allowance *allowance);
/* That command, for which it reads a bounded part of the store; false when none is due. The arena has
 * no limit. */
bool customer_rebuild_plan(struct customer_shard *shard,
                           const struct customer_allowance *allowance, int64_t bounded_ms,
                           struct arena *arena, struct customer_restore *out_restore);

struct customer_rebuild_status {
    bool running;
    uint32_t stage;         /* as in struct customer_rebuild */
    uint32_t percent;       /* of this pass */
    uint32_t evicted_stage; /* 1 + the highest value that may be evicted; 0: none */
    uint64_t actors;        /* in memory */
};
struct customer_rebuild_status
customer_rebuild_status(const struct customer_shard *shard);

/* Actors that have left memory for lack of room, or come back, since the last call. */
struct customer_turnover {
    uint64_t evicted;
    uint64_t evicted_buyers;
    uint64_t restored;
};
struct customer_turnover customer_take_turnover(struct customer_shard *shard);

/* Adds to a CUSTOMER_TRIM the next bounded step towards these limits; false when they are
 * reached, and always at level 1. */
bool customer_limits_plan(const struct customer_shard *shard,
                          const struct customer_limits *target,
                          struct customer_trim *trim);
/* Whether the request is remembered, so that asking again takes no memory. */
bool customer_request_known(const struct customer_shard *shard,
                            struct hash128 request_id);

/* --- Read ----------------------------------------------------------------------------
 */
/* The profile, its slices copied into the arena. NOT_FOUND without a profile row,
 * TOO_LARGE past the arena's limit. */
MUST_USE enum status customer_get(const struct customer_shard *shard,
                                  struct hash128 customer, struct arena *arena,
                                  struct customer_profile *out_profile);

/* What a recommendation needs of the customer who asks. */
struct customer_context {
    bool known;                     /* has events or a profile */
    bool personalization_withdrawn; /* then there are no clicks */
    uint64_t session_hash;          /* of the session that goes on; 0 none */
    const uint64_t *clicks; /* its items, oldest first, with repeats; newest last */
    uint32_t click_count;   /* at most the `clicks_max` asked for: the newest */
    int64_t end_ms;         /* of its newest click */
    /* Items that the customer does not want to see: dismissed (not among the clicks
     * either), or returned with no unit kept. */
    const uint64_t *dismissed;
    uint32_t dismissed_count;
    uint32_t
        returned_count; /* level 5: so many of them, from the first on, were only returned */
    struct slice persona; /* level 2, and empty for most: persona_context.h */
};
struct customer_context_query {
    struct hash128 customer;
    struct slice session_id; /* may be empty */
    int64_t now_ms;          /* log time, or the leader's bounded clock */
    uint32_t clicks_max;
};
/* The session goes on if it is named by session_id, or, with an empty one, if it is the
 * newest and its pause up to now_ms is no longer than the gap. Nothing known is an answer
 * too. The clicks live in the arena. */
void customer_read_context(const struct customer_shard *shard,
                           const struct customer_context_query *query,
                           struct arena *arena, struct customer_context *out_context);
/* The customer's own standing actions, oldest first: what personal sources read. Those with
 * items that were dismissed are left out. */
struct customer_actions {
    const struct customer_action *actions; /* in the arena */
    uint32_t action_count;                 /* at most CUSTOMER_EVIDENCE_EVENTS_MAX */
    bool more; /* older ones may have been there: so many events are not kept at hand */
};
/* None when the customer is unknown or withdrew personalization; withdrawn evidence does
 * not matter: they are the customer's own. TOO_LARGE past the arena's limit. */
MUST_USE enum status customer_actions(const struct customer_shard *shard,
                                      struct hash128 customer, struct arena *arena,
                                      struct customer_actions *out_actions);

/* Puts the purchases that are too old to be kept in front of `actions`: one per item, with
 * quantity 0 and no time. TOO_LARGE past the arena's limit. */
MUST_USE enum status customer_actions_add_older(const struct customer_shard *shard,
                                                struct hash128 customer,
                                                struct arena *arena,
                                                struct customer_actions *actions);

struct customer_history {
    /* The ordinal that it begins below, at most the one asked for. From the newest: the
     * number of events in all. */
    uint64_t before;
    const struct customer_event *events; /* newest recorded first; in the arena */
    uint32_t event_count;
    const int64_t *recorded_ms; /* of each, in log time */
    uint64_t next_before;       /* ask with this for older ones; 0: there are none */
};
/* Up to `count` (CUSTOMER_HISTORY_MAX) events recorded before the ordinal `before` (0:
 * from the newest). Reads the store. NOT_FOUND, CHECKSUM, VERSION, IO. */
MUST_USE enum status customer_history(const struct customer_shard *shard,
                                      struct hash128 customer, uint64_t before,
                                      uint32_t count, struct arena *arena,
                                      struct customer_history *out_history);

/* The actor's stored events, also those that have left memory. CHECKSUM, VERSION, IO. */
MUST_USE enum status customer_event_count(const struct customer_shard *shard,
                                          struct hash128 customer, uint64_t *out_count);
/* Those of them that are not in memory. */
MUST_USE enum status customer_evicted_count(const struct customer_shard *shard,
                                            struct hash128 customer, uint64_t *out_count);

/* Where a walk over everybody's events stands. */
struct customer_place {
    struct hash128 customer; /* {0, 0}: at the beginning */
    uint64_t before; /* its events below this ordinal are still to come; 0: none */
};

struct customer_events {
    struct customer_event *events; /* customer by customer, newest recorded first */
    struct slice *customer_ids;    /* of each; empty: nobody wrote a profile */
    uint32_t event_count;
    struct customer_place next;
    bool complete; /* there are no more */
};
/* Up to `count` (CUSTOMER_HISTORY_MAX) events behind a place; perhaps none, and still not
 * complete. What was there when the walk began comes once, unless it is erased meanwhile;
 * what is recorded since may come too. Reads the store. TOO_LARGE, CHECKSUM, VERSION, IO. */
MUST_USE enum status customer_events(const struct customer_shard *shard,
                                     const struct customer_place *from, uint32_t count,
                                     struct arena *arena, struct customer_events *out);

struct customer_actors {
    const struct hash128 *ids; /* ascending; in the arena */
    uint32_t count;
    /* `after` of the next page. {range.last, UINT64_MAX} on the shard's last page. */
    struct hash128 through;
};
/* Level 2. The next actors with events after `after`, in the order of their pseudonyms: about
 * `count`, perhaps none. Reads the store. TOO_LARGE, CHECKSUM, IO. */
MUST_USE enum status customer_actors(const struct customer_shard *shard,
                                     struct hash128 after, uint32_t count,
                                     struct arena *arena, struct customer_actors *out);

struct customer_stored_profile {
    struct slice row; /* row_profile_decode; borrowed until the next entry */
    uint64_t event_count;
    struct hash128 customer;
};

struct customer_profiles {
    struct customer_stored_profile *profiles;
    uint32_t count;
    struct hash128 last; /* `after` of the next page */
    bool complete;
};
/* Up to `count` (CUSTOMER_HISTORY_MAX) profiles after a customer, or from the start for 0.
 * A page may be empty and still not complete. TOO_LARGE. */
MUST_USE enum status customer_profiles(const struct customer_shard *shard,
                                       struct hash128 after, uint32_t count,
                                       struct arena *arena,
                                       struct customer_profiles *out);

struct customer_counters {
    uint64_t customers; /* with a profile or an event */
    uint64_t profiles;
    uint64_t events; /* stored, of all kinds */
    uint64_t
        events_erased; /* since this shard was opened; with `events` it never falls */
    uint64_t memory_events; /* of these, held in memory for sessions */
    uint64_t sessions;      /* told to the sink and standing */
    uint64_t memory_bytes;  /* about */
};
struct customer_counters customer_counters(const struct customer_shard *shard);

int64_t customer_log_ms(const struct customer_shard *shard);
/* A hash over the whole state; equal on replicas that applied the same entries, whatever
 * they flushed. Walks everything: for tests, snapshots and audits. */
uint64_t customer_digest(const struct customer_shard *shard);
/* The sum of all parts is that digest. */
uint64_t customer_digest_part(const struct customer_shard *shard,
                              struct digest_part part);

/* --- Flush ---------------------------------------------------------------------------
 */
/* Puts everything that changed since the last collect into the batch. Between entries. */
void customer_collect(struct customer_shard *shard, struct store_batch *batch);
/* All batches collected at or below this index are in the store: event blocks that only
 * waited to be readable leave memory. */
void customer_flushed(struct customer_shard *shard, uint64_t index);
/* Leaves orders and idle visitors' consent to the store (cold_rows.h). Call it before each read. */
void customer_evict_idle(struct customer_shard *shard);
/* IO, CHECKSUM or VERSION if such a row could not be read since the last call. The result of a read is
 * then wrong, and after an entry so is the shard's state. */
MUST_USE enum status customer_take_failure(struct customer_shard *shard);
/* Bytes that a collect would write now, about: the host's measure for an early flush. */
uint64_t customer_dirty_bytes(const struct customer_shard *shard);

#endif
