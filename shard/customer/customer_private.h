/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The state behind customer.h, as its own files see it.
 *
 *     apply.c     events and profiles        memory.c   requests
 *     derive.c    sessions and the sink      shard.c    life, load, counters, digest
 *     flush.c     collect and flushed        read.c     what can be asked
 *     erase.c     what is left of a customer who goes: nothing
 *     read_all.c  everybody's events         trim.c     what leaves memory
 *     purge.c     what leaves the store      eviction.h which actors are in memory
 */
#ifndef SOUK_SHARD_CUSTOMER_CUSTOMER_PRIVATE_H
#define SOUK_SHARD_CUSTOMER_CUSTOMER_PRIVATE_H

#include "shard/base/assert.h"
#include "shard/base/buffer.h"
#include "shard/base/hash_table.h"
#include "shard/base/import_lane.h"
#include "shard/base/list.h"
#include "shard/base/map.h"
#include "shard/base/memory.h"
#include "shard/customer/customer.h"
#include "shard/customer/erased.h"
#include "shard/customer/event_ids.h"
#include "shard/customer/eviction.h"
#include "shard/customer/orders.h"
#include "shard/customer/outbox.h"
#include "shard/customer/persona_private.h"
#include "shard/customer/pooling.h"
#include "shard/customer/privacy_feed.h"
#include "shard/customer/row.h"
#include "shard/customer/tally.h"

enum {
    EVENT_BLOCK_BYTES_MAX = 256 * 1024, /* then the next one begins */
    TRIM_SLACK_PARTS = 256, /* a trim aims this fraction below the allowance */
};

/* Events that the store does not have yet, or is not known to have. */
struct event_block {
    struct list blocks; /* of its customer, oldest first */
    struct list flying; /* of the shard, once collected */
    struct customer_row *row;
    uint64_t ordinal; /* of its first event */
    uint64_t end;     /* the ordinal after its last */
    uint64_t index;   /* of the collect that took it; 0 not yet taken */
    struct buffer bytes;
};

/* A session that the sink has been told of. */
struct told_session {
    uint64_t session_hash;
    uint64_t content; /* hash of its end and items */
    uint64_t marks;   /* hash of its ages and repeats */
};

/* What a sink has been told of one actor. */
struct told {
    struct told_session *sessions; /* by session_hash */
    uint32_t count;
    uint32_t left_out; /* items */
    uint64_t history;  /* hash of the actions; 0: none */
    struct customer_habits habits;
};

/* pooling.c; of this replica alone. */
struct pooled_row {
    struct told told;
    uint64_t keys; /* hash of the keys that the events had then */
};

struct pooling {
    struct customer_pooling options; /* zeroed: evidence is not pooled */
    uint64_t rows;
    uint64_t sessions;
};

/* Items of events behind those that are kept, by sku_hash; left_out.c. */
struct left_out {
    struct customer_left_out *items;
    size_t capacity;
    uint32_t count;
    bool changed; /* since the sink was told */
};

/* lasting.c; sorted. */
struct lasting {
    uint32_t count;
    uint32_t capacity;
    struct session_event events[];
};

/* census.c; of this replica alone. */
struct census {
    uint64_t absent; /* actors with stored events and no row */
    bool due;        /* it may be too high */
    bool under_way;
    uint64_t next_hash;
    uint64_t found; /* below it */
};

struct customer_row {
    struct map_node node;
    struct hash128 id;
    struct list touched; /* by the entry at hand; its sessions must be derived */
    struct list dirty;
    struct list blocks;
    uint8_t *profile; /* as stored; NULL without a profile row */
    size_t profile_size;
    bool profile_dirty;
    bool stored;       /* a collect has taken something of it, or it was loaded */
    uint64_t ids_head; /* of its chain in the memory of event ids */
    /* Hashes of the ids of its imported events. They follow from the stored events and never
     * expire, unlike struct event_ids. */
    struct hash_table imported;
    uint8_t
        profile_withdrawn; /* enum persona_withdrawn; the next four follow the persona too */
    bool personalization_withdrawn;
    bool evidence_withdrawn;
    bool counts_elsewhere; /* a copy, or an actor that has a complete one */
    bool is_copy;
    bool person_stale;
    bool has_events; /* its own, in memory or evicted; no part of the state */
    uint8_t value;   /* enum customer_value; like the next, no part of the state */
    bool whole;      /* the store is known to have no events before the run */
    uint64_t etag;
    /* The run: the actor's events since it last left memory, after those that were restored. */
    uint64_t event_count;
    uint64_t restored_count;
    uint64_t from_ordinal;  /* of the first of all */
    uint64_t first_ordinal; /* of the first that was not restored; no gap follows */
    uint32_t action_count;  /* those other than impressions; it may wrap */
    uint32_t weight;
    int64_t last_ms;              /* log time of the last */
    int64_t oldest_ms;            /* when the earliest occurred */
    struct heap_node idle;        /* among the actors of its value */
    struct session_event *events; /* sorted; the newest of those that count */
    uint64_t *places; /* of each of them (hash_place); NULL: none names a location */
    uint32_t event_kept;
    uint32_t event_capacity;
    struct told told;
    struct pooled_row *pooled; /* NULL: the pooled sink knows nothing of the actor */
    struct impressions *impressions; /* NULL: none */
    struct left_out *left_out; /* NULL: all events are kept, as of nearly everybody */
    struct lasting *lasting;
    struct customer_row *person; /* person.c; NULL unless a copy that counts has a run */
};

/* The ordinal of the run's next event. */
static inline uint64_t customer_run_end(const struct customer_row *row)
{
    return row->first_ordinal + row->event_count - row->restored_count;
}

/* The order of actors in the store. */
static inline bool customer_below(struct hash128 a, struct hash128 b)
{
    return a.high != b.high ? a.high < b.high : a.low < b.low;
}

/* The row that has the person's events. */
static inline const struct customer_row *
customer_history_row(const struct customer_row *row)
{
    return row->person != NULL ? row->person : row;
}

static inline bool customer_is_evidence(const struct customer_row *row)
{
    return !row->evidence_withdrawn && !row->counts_elsewhere &&
           !customer_history_row(row)->evidence_withdrawn;
}

/* A customer whose stored rows are to be deleted. */
struct erased_row {
    struct list list;
    uint64_t index; /* of the collect that took it */
    struct hash128 id;
};

struct request_row {
    struct map_node node;
    struct list order; /* oldest first; or among those to be deleted */
    struct list dirty;
    struct hash128 id;
    uint64_t anchor;
    bool stored; /* a collect has taken it */
    struct row_request row;
};

struct customer_shard {
    struct customer_options options;
    struct customer_sink sink;
    struct pooling pooling;
    struct map customers;
    struct import_lanes lanes;
    struct map requests;
    struct personas personas;
    struct list request_order;
    struct list request_gone; /* forgotten, their rows still in the store */
    struct list touched;
    struct list dirty;
    struct list erased;
    struct list erasing; /* collected, and not known to be deleted */
    struct eviction eviction;
    const struct customer_row *recalled; /* recall.h; NULL between reads */
    struct row_cache cache;
    struct row_trimmed trimmed;
    struct row_limits limits;
    struct {
        struct buffer key; /* where it resumes; empty: no pass is under way */
        int64_t before_ms; /* of the last pass begun */
    } purge;               /* of this replica alone */
    struct census census;
    struct list dirty_requests;
    struct list flying; /* blocks collected and not known to be stored, in that order */
    struct event_ids ids;
    struct outbox *outbox;
    struct orders *orders;
    struct erased *markers;
    struct privacy_feed *privacy;
    struct session_cut cut; /* scratch */
    struct tally tally;     /* scratch */
    uint64_t *items;        /* scratch of derive: the items of one session */
    size_t item_capacity;
    struct session_here *here; /* scratch of derive: the places of one session */
    size_t here_capacity;
    struct told_session *told; /* scratch of derive */
    size_t told_capacity;
    struct customer_action *actions; /* scratch of derive */
    size_t action_capacity;
    uint64_t index;
    uint64_t withdrawal_index; /* replay.h; no part of the state */
    uint32_t feature_level;
    int64_t log_ms;
    int64_t erased_ms; /* of the command that is being applied */
    /* UUIDv7 event ids at or below this time are refused: they may have been forgotten. */
    int64_t event_floor_ms;
    int64_t request_floor_ms;
    uint32_t etag_count; /* minted in this entry */
    bool open;           /* between entry_begin and entry_end */
    bool shard_dirty;
    uint64_t profiles;
    uint64_t events;
    uint64_t events_erased; /* since the shard was made */
    uint64_t memory_events;
    uint64_t actors; /* with a run */
    uint64_t copy_rows;
    uint64_t persons;     /* rows that have one */
    uint64_t event_slots; /* capacity of the rows' `events` */
    uint64_t impression_slots;
    uint64_t profile_bytes;
    uint64_t imported_ids; /* over all customers */
    uint64_t left_out;     /* items in rows' left_out, room for more included */
    uint64_t places;       /* places in rows, those not filled included */
    uint64_t sessions;
    uint64_t dirty_bytes;
};

/* apply.c */
/* Stores a valid event and remembers its id. One that is `backdated` may be as old as an imported one. */
void customer_store_event(struct customer_shard *shard,
                          const struct customer_event *event, bool backdated);

/* Adds it to the history of event->customer as it is. */
void customer_append_event(struct customer_shard *shard,
                           const struct customer_event *event);

/* profile.c */
void profile_write(struct customer_shard *shard, const struct customer_upsert *upsert,
                   struct arena *arena, struct customer_outcome *out);
/* Withdraws these purposes (enum persona_withdrawn), and changes nothing else. */
void profile_withdraw(struct customer_shard *shard, struct hash128 customer,
                      uint8_t purposes);
void profile_copy_out(const struct customer_row *row, struct arena *arena,
                      struct customer_profile *out_profile);

/* memory.c */
struct customer_row *customer_row_new(struct hash128 id); /* in no map */
/* Its sessions are derived at the end of the entry, or of the load. */
void customer_touch(struct customer_shard *shard, struct customer_row *row);
struct customer_row *customer_find(const struct customer_shard *shard,
                                   struct hash128 customer);
/* For reads of the person's own history: the recalled row, if there is one. */
const struct customer_row *customer_find_to_read(const struct customer_shard *shard,
                                                 struct hash128 customer);
struct customer_row *customer_find_or_add(struct customer_shard *shard,
                                          struct hash128 customer);
void customer_mark_dirty(struct customer_shard *shard, struct customer_row *row);
/* The identity of an event, apart for each customer: what one customer sends can never
 * make another's event a duplicate, whichever shards they share. */
struct hash128 customer_event_identity(struct hash128 customer, struct slice event_id);
/* Remembers it for its customer; it must be absent. */
void customer_remember_event(struct customer_shard *shard, struct customer_row *row,
                             struct hash128 identity, int64_t log_ms);
bool customer_imported_has(const struct customer_row *row, struct slice event_id);
/* Once more is harmless. */
void customer_imported_add(struct customer_shard *shard, struct customer_row *row,
                           struct slice event_id);
struct request_row *customer_request_find(const struct customer_shard *shard,
                                          struct hash128 request_id);
struct request_row *customer_request_add(struct customer_shard *shard,
                                         struct hash128 request_id, uint64_t anchor,
                                         const struct row_request *row);
/* Everything a row owns but its place in the map. */
void customer_row_clear(struct customer_row *row);
/* Frees a row that nothing points at any more. */
void customer_row_drop(struct customer_shard *shard, struct customer_row *row);
/* A row that is only there until its blocks are flushed counts as absent. */
static inline bool customer_row_empty(const struct customer_row *row)
{
    return row->event_count == 0 && row->profile == NULL && row->person == NULL &&
           !row->person_stale;
}
/* Adds an event to the row's run and to its indexes. True if it is kept for sessions. */
bool customer_run_add(struct customer_shard *shard, struct customer_row *row,
                      const struct row_event *event, uint64_t ordinal);
/* The same for a stored event, whose id is remembered if it was imported. */
void customer_run_load(struct customer_shard *shard, struct customer_row *row,
                       const struct row_event *event, uint64_t ordinal);
/* Frees all that follows from the run. The sink learns it from customer_derive. */
void customer_run_clear(struct customer_shard *shard, struct customer_row *row);
/* Event ids recorded before this log time are forgotten. */
int64_t customer_ids_from_ms(const struct customer_shard *shard);
/* After event ids that were recorded up to this log time have been forgotten. */
void customer_raise_event_floor(struct customer_shard *shard, int64_t newest_ms);
/* Forgets the requests applied before this log time; `early`: only those that the floor
 * can then refuse. */
void customer_forget_requests(struct customer_shard *shard, int64_t before_ms,
                              bool early);
/* Lets go of what is older than log time allows. */
void customer_forget(struct customer_shard *shard);
void customer_memory_close(struct customer_shard *shard);

/* derive.c */
/* Puts an event in its sorted place; the oldest leaves beyond the limit. `place` is a hash_place. */
void customer_keep(struct customer_shard *shard, struct customer_row *row,
                   const struct session_event *kept, uint64_t place);
/* Adds the actor's event number `ordinal` to its impressions or kept events. True for the latter. */
bool customer_index_event(struct customer_shard *shard, struct customer_row *row,
                          const struct customer_event *event, uint64_t ordinal);
/* Compares the customer's sessions with what the sink was told, and tells it. */
void customer_derive(struct customer_shard *shard, struct customer_row *row);

/* The events of a row that are evidence for others. */
struct shared_history {
    struct session_event *events;
    uint64_t *places; /* may be NULL */
    uint32_t event_kept;
    bool owned;
};

struct shared_history shared_history_of(const struct customer_row *row);
void shared_history_close(const struct shared_history *history);
/* Cuts the history into shard->cut. */
void derive_cut(struct customer_shard *shard, const struct customer_row *row,
                const struct shared_history *history);

/* One sink's view of an actor. */
struct derivation {
    const struct customer_row *row;
    const struct shared_history *history;
    const struct customer_sink *sink;
    struct told *told;
    uint64_t *sessions; /* the sink's total */
};

/* Tells the sink how shard->cut differs from what it knows. */
void derive_tell(struct customer_shard *shard, const struct derivation *view);

/* pooling.c: the same for the pooled sink, if there is one. Call it before left_out_tell. */
void pooling_tell(struct customer_shard *shard, struct customer_row *row,
                  const struct shared_history *history);
uint64_t pooling_bytes(const struct customer_shard *shard);

/* person.c */
/* After an event was added to the part's own row. */
void person_add_event(struct customer_shard *shard, struct customer_row *part,
                      const struct customer_event *event, uint64_t ordinal);
/* Before the part's run is cleared, and after events were restored to it. */
void person_run_ends(struct customer_shard *shard, struct customer_row *part);
/* After the persona of a row, which may be a copy, has changed. */
void person_copy_changed(struct customer_shard *shard, const struct customer_row *copy,
                         const struct persona_node *before,
                         const struct persona_node *after);
void person_invalidate(struct customer_shard *shard, struct customer_row *row);
void person_build(struct customer_shard *shard, struct customer_row *row);
void person_merge(struct customer_shard *shard, struct customer_row *person,
                  const struct customer_row *part);

/* lasting.c */
/* For every event that leaves the kept ones. */
void lasting_add(struct customer_shard *shard, struct customer_row *row,
                 const struct session_event *event);
/* Ends a restored dismissal if `later`, the events that had left before, touch its item. */
void lasting_end_if_clicked(struct customer_row *row,
                            const struct customer_event *dismissal,
                            const struct left_out *later);
void lasting_clear(struct customer_shard *shard, struct customer_row *row);
/* The person's lasting and kept events as one row; only the kept ones if the arena is full. */
struct customer_row customer_row_to_read(const struct customer_row *row,
                                         struct arena *arena);

/* limits.c */
/* The newest rules, for reads. */
void customer_rules(const struct customer_shard *shard, struct session_rules *out_rules);
/* Those by which this actor's sessions are evidence; they lag while a change is under way. */
struct session_rules customer_rules_of(const struct customer_shard *shard,
                                       const struct customer_row *row);
MUST_USE enum status customer_limits_apply(struct customer_shard *shard,
                                           const struct customer_trim *trim);
/* The consent of an actor who has stated none: enum persona_withdrawn. */
uint8_t customer_default_withdrawn(const struct customer_shard *shard,
                                   struct hash128 actor);
void customer_limits_tell(const struct customer_shard *shard);
uint64_t customer_limits_digest(const struct customer_shard *shard);

/* read.c: customer_read_context and customer_actions* for a row, consent aside. */
void customer_row_context(const struct customer_row *row,
                          const struct session_rules *rules,
                          const struct customer_context_query *query, struct arena *arena,
                          struct customer_context *out_context);
MUST_USE enum status customer_row_actions(const struct customer_row *row,
                                          const struct session_rules *rules,
                                          struct arena *arena,
                                          struct customer_actions *out_actions);
MUST_USE enum status customer_row_actions_add_older(const struct customer_row *row,
                                                    struct arena *arena,
                                                    struct customer_actions *actions);

/* read_all.c: the row after `last`, in an order that outlasts changes; NULL: there is none. */
const struct customer_row *customer_behind(const struct customer_shard *shard,
                                           struct hash128 last);

/* erase.c */
/* Erases one actor's profile and events, and adds them to `erased`. */
void customer_erase_actor(struct customer_shard *shard, struct hash128 actor,
                          struct customer_erasure *erased);
/* The same without its orders and its marker, for a copy. */
void customer_erase_history(struct customer_shard *shard, struct hash128 actor,
                            struct customer_erasure *erased);
/* Empties the row but for what the sink was told, which leaves at the end of the entry. */
void customer_erase_row(struct customer_shard *shard, struct customer_row *row);

/* Queues the deletion of an actor's stored rows. */
void customer_erase_stored(struct customer_shard *shard, struct hash128 customer);
/* Whether the store may still have rows of the actor from before an erasure. */
bool customer_erasure_pending(const struct customer_shard *shard,
                              struct hash128 customer);

/* trim.c */
MUST_USE enum status customer_trim_apply(struct customer_shard *shard,
                                         const struct customer_trim *trim);
/* Whether the store may have events of actors that are not in memory. */
static inline bool customer_has_cold(const struct customer_shard *shard)
{
    return shard->trimmed.ordinal_base > 0;
}

/* It changes when an actor that is not in memory may have got or lost events. */
static inline uint64_t customer_cold_epoch(const struct customer_shard *shard)
{
    return (uint64_t)shard->trimmed.evidence_before_ms + shard->trimmed.ordinal_base;
}

/* census.c */
void census_leave(struct census *census, struct hash128 actor);
void census_return(struct census *census, struct hash128 actor);
/* An absent actor may have returned, or lost its events. */
void census_doubt(struct census *census);
void census_continue(struct customer_shard *shard);

/* purge.c: deletes some of the blocks that are past their retention. */
void customer_purge(struct customer_shard *shard, struct store_batch *batch);

/* shard.c: the bounds of the shard's keys. */
void customer_key_bounds(const struct customer_shard *shard, struct buffer *start,
                         struct buffer *end);

/* flush.c */
/* Queues an event for the store, before it joins the run. Returns its ordinal. */
uint64_t customer_block_add(struct customer_shard *shard, struct customer_row *row,
                            const struct row_event *event);

/* --- left_out.c ------------------------------------------------------------------------ */

void left_out_clear(struct customer_shard *shard, struct customer_row *row);
/* The kinds of the item's events; 0 also if items are no longer told apart. */
uint32_t left_out_kinds(const struct left_out *left, uint64_t sku_hash);
/* Events of these kinds are not kept. */
void left_out_add(struct customer_shard *shard, struct customer_row *row,
                  struct customer_left_out item);
/* Tells the sink, if anything changed. */
void left_out_tell(struct customer_shard *shard, struct customer_row *row);

#endif
