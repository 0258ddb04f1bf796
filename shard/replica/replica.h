/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One replica of one shard: a log, the state machine behind it, and who waits for what.
 * Pull style: it reads no clock, starts no thread, writes nothing and calls nobody. A
 * host feeds it, asks what is to be written, says when it is durable, and collects what
 * is done. The server drives it from a libuv loop, tests from a for-loop.
 *
 *     replica_propose, replica_read, replica_step, replica_tick      feed it
 *     replica_collect(log_batch)    what to write; it is not acknowledged yet
 *     replica_written(ticket)       it is durable: acknowledge, apply, make the answers
 *     replica_take_message          what other members are to be told
 *     replica_done_proposal, replica_done_read                       what is finished
 *     replica_collect_state(store_batch), replica_state_written,
 *     replica_state_persisted       the same for the state behind the log
 *
 * Owner: the thread of its host. One log entry carries all proposals of one turn. Nothing
 * is applied or answered before its entry is durable on a quorum of the members; several
 * collects may be on their way at once, and are written in order.
 *
 * Members: the leader alone decides and answers; any other refuses with NOT_LEADER, and
 * its replica_status names the leader. A replica that is the only voter answers from its
 * start on, for all that is durable there is committed.
 *
 * Log time (inventory.md) of an entry: the greater of the previous entry's plus half the
 * monotonic time since, and this machine's clock, which counts only up to the median of
 * the members' clocks and half a second, and not at all without a quorum of them. It never
 * goes back, also across restarts.
 *
 * Reads are pure functions of the applied log. With several members a read waits until a
 * quorum has confirmed, after it came, that this replica still leads. A read that touches
 * a hold which is due by the clock but not by log time, as it comes or once it is
 * confirmed, waits for one shared TICK entry; so does the shard itself when its expiry heap
 * is due.
 */
#ifndef SOUK_SHARD_REPLICA_REPLICA_H
#define SOUK_SHARD_REPLICA_REPLICA_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "shard/base/clock.h"
#include "shard/base/feature_level.h"
#include "shard/base/priority.h"
#include "shard/base/setting.h"
#include "shard/base/status.h"
#include "shard/raft/members.h"
#include "shard/recommend/degrees.h"
#include "shard/recommend/product_map.h"
#include "shard/replica/work.h"
#include "shard/storage/ancestry.h"
#include "shard/storage/key.h"
#include "shard/storage/log_batch.h"
#include "shard/storage/log_store.h"
#include "shard/storage/store.h"

enum {
    /* Appended entries that are not applied yet; further proposals wait. */
    REPLICA_ENTRIES_IN_FLIGHT_MAX = 64,
    /* In a group, fewer bytes of proposals wait for the entry before them, at most so long. */
    REPLICA_GATHER_BYTES = 16 << 10,
    REPLICA_GATHER_US = 5000,
    /* A reply that nothing waits for joins the next entry, or gets its own after this long. That
     * is half of the time after which its message would be sent again. */
    REPLICA_DEFER_US = 100 * 1000,
    /* Changed bytes above which a replay writes its state to the store by itself, so that
     * what the first flush has to write stays small however long the log is. */
    REPLICA_REPLAY_DIRTY_BYTES_MAX = 8 << 20,
    REPLICA_SILENT_TICKS = 2, /* a heartbeat is missing */
    /* Flushes of a store that stalls during the replay before it counts as broken. */
    REPLICA_REPLAY_STALLS_MAX = 100,
    /* When nothing is due, a replica asks to be ticked again after this long. */
    REPLICA_TICK_IDLE_US = 1000000,
    /* What the leader's clock may be ahead of the median of a quorum's. */
    REPLICA_CLOCK_AHEAD_MS = 500,
    /* Customers who wait by name for replica_take_erased. */
    REPLICA_ERASED_MAX = 256,
};

struct replica;

struct replica_options {
    struct store *store;   /* borrowed; read here, written by the host */
    struct log_store *log; /* borrowed; read and released here, appended by the host */
    const struct settings *settings;    /* borrowed */
    const struct product_map *products; /* borrowed; NULL: evidence is not pooled */
    enum replica_kind kind;
    uint64_t shard_id;
    uint64_t replica_id;    /* names its records in the log; not 0 */
    uint64_t node_id;       /* where it lives, as its first members say */
    struct key_range range; /* the hashes it owns */
    uint64_t range_epoch;
    uint64_t hash_seed; /* of the cluster */
    struct hash128 cluster_id;
    /* The feature level at which the cluster was created, and so every log begins. The same
     * on all nodes. 0: the highest supported. */
    uint32_t first_feature_level;
    uint64_t seed; /* of chance in elections: another one for each replica and start */

    /*
     * Of a replica without a past: the members with which its shard is born, the same for
     * each of them; or it joins a shard that is there, and knows nobody until its leader
     * speaks to it. Rows that another one left here, which was removed, go then. Neither: it
     * is the only voter.
     */
    const struct raft_members *members;
    bool joins;
    /*
     * Not 0: the replica of this id was here, is damaged and dead; this one takes its
     * place, empty, as a new learner. INVALID unless enough voters are healthy without it
     * (healthy_voters, as the caller found them) to be a quorum of `members`: here those
     * that the group says it has; NULL: those that the dead one wrote down, if that can be
     * read, which may be old. With `joins`: it was removed from the shard already, so nobody
     * is asked, and its log goes, too.
     */
    uint64_t replaces_replica_id;
    uint32_t healthy_voters;

    bool
        campaigns; /* of a new group: asks for votes at each tick until it has a leader */
    bool loads_elsewhere; /* the host loads installed snapshots: replica_load_take */

    /* For tests; 0: what the version has. */
    uint32_t feature_level_supported;
    size_t snapshot_chunk_bytes;
    size_t raft_message_bytes; /* struct raft_limits.message_bytes_max */
    uint32_t idle_rows_max;    /* of struct customer_options */
};

/*
 * Loads the state from the store and applies the log above it, writing state to the store
 * when there is much of it: nobody else may be writing. Blocks on both.
 * CHECKSUM: damaged, quarantine it. VERSION: written by a later version. INVALID: the
 * folder's descriptor says another table or range. `problem` may be NULL.
 */
MUST_USE enum status replica_open(const struct replica_options *options,
                                  struct moment now, struct problem *problem,
                                  struct replica **out_replica);
/* The same in three steps. The second takes the time; it only reads the store, so any number may run
 * on other threads. A failure of the last closes the replica. */
MUST_USE enum status replica_open_begin(const struct replica_options *options,
                                        struct moment now, struct problem *problem,
                                        struct replica **out_replica);
void replica_open_load(struct replica *replica);
MUST_USE enum status replica_open_end(struct replica *replica, struct moment now,
                                      struct problem *problem);
/* The key ranges that hold a shard's rows, ascending, as start and end. */
struct replica_row_ranges {
    size_t count;
    struct buffer bounds[ANCESTRY_MAX + SHARD_BOUNDS_OWN][2];
};
/* Uses the options' store, kind, shard_id and range; `snapshot` may be NULL. Close `out`
 * whatever the status. */
MUST_USE enum status replica_row_ranges(const struct replica_options *options,
                                        const struct store_snapshot *snapshot,
                                        struct replica_row_ranges *out);
void replica_row_ranges_close(struct replica_row_ranges *ranges);
/* About how much of the store's files its rows take. */
uint64_t replica_disk_bytes(const struct replica *replica);
/* Deletes the ledger of retired shards that no replica in the store needs any more, because its
 * retention has passed or the replicas have left. Nobody else may be writing. */
MUST_USE enum status replica_sweep_ancestors(struct store *store);
/* Appends the key of the directory's row of nodes and replicas, which a restore drops. */
void replica_membership_key(struct buffer *key);
/* Whose state of a shard lies in the store; 0: nobody's. CHECKSUM when that cannot be read. */
MUST_USE enum status replica_stored_id(struct store *store, uint64_t shard_id,
                                       uint64_t *out_replica_id);
/* Deletes the rows of a replica that is closed and that its group has let go, durably, and
 * releases its log. Rows of another replica of the shard stay; may be repeated. Blocks on the store. */
MUST_USE enum status replica_discard(const struct replica_options *options);
/* Frees it; what waits inside is dropped without an answer, so finish it before. Accepts
 * NULL. */
void replica_close(struct replica *replica);
/* The same in two steps. The second takes seconds for a large shard, and may run on any thread. */
struct machine *replica_close_but_machine(struct replica *replica);
void replica_free_machine(struct machine *machine);

/* --- Feed -------------------------------------------------------------------------- */

/* Messages from other members, as their replica_take_message gave them. What is damaged,
 * foreign, or of a replica that is no member, is dropped and counted. */
struct replica_message {
    uint64_t from_replica_id;
    struct slice bytes;
};
void replica_step(struct replica *replica, struct moment now,
                  const struct replica_message *messages, size_t message_count);

/*
 * Asks of the leader; what the core answers (shard/raft/raft.h): NOT_LEADER, SHARD_MOVING
 * (not now), ALREADY_EXISTS, NOT_FOUND, INVALID, QUANTITY_LIMIT, OVERLOADED. OK: begun.
 */
MUST_USE enum status replica_change_members(struct replica *replica, struct moment now,
                                            const struct raft_change *change);
/* To this voter; 0: to whichever is most up to date. */
MUST_USE enum status replica_transfer(struct replica *replica, struct moment now,
                                      uint64_t replica_id);

/* Nobody will hear of what comes after this: who waits is answered NOT_LEADER, or
 * OUTCOME_UNKNOWN what was appended, and nothing more is taken. Before the process ends. */
void replica_abandon(struct replica *replica);

/* Looks at the clock: elections and heartbeats, a TICK when a hold is due, parts of a
 * snapshot, reads past their deadline. */
void replica_tick(struct replica *replica, struct moment now);
/* Monotonic time of the next useful replica_tick. */
uint64_t replica_next_tick_us(const struct replica *replica, struct moment now);

/*
 * OK: taken; it comes back through replica_done_proposal. Else it is REFUSED at once and
 * still the caller's, with the status also in proposal->status:
 *   NOT_LEADER     another replica decides
 *   OVERLOADED     the state store stalls, or the memory of request ids is full
 *   DISK_FULL      and it frees nothing (releases, cancellations, expiry are taken)
 *   SHARD_MOVING   the shard is frozen for a split
 *   EPOCH_CHANGED  a command's key lies outside the range
 *   TOO_LARGE      a command above log_entry_max_bytes
 *   VERSION        a command that this version cannot read, or of the other table
 */
MUST_USE enum status replica_propose(struct replica *replica, struct moment now,
                                     struct replica_proposal *proposal);

/* Taken always: answered at once, or after the TICK it waits for. */
void replica_read(struct replica *replica, struct moment now, struct replica_read *read);
bool replica_has_paced(const struct replica *replica);
/* Ends the oldest of the paced reads that are ready. There must be one. */
void replica_serve_paced(struct replica *replica, struct moment now);

/*
 * A SEARCH may run beside the replica's thread. _work tells how long it might be: about
 * the postings it reads; 0 for any other query. _begin takes a reader's place, at the
 * point where replica_read would have answered: the answer is that of the state applied
 * now, as stamp and version say. False when EPOCH_READERS_MAX searches are running. Then
 * exactly one of _run and _drop, on any thread; the replica outlives them.
 */
uint64_t replica_search_work(const struct replica *replica,
                             const struct replica_query *query);
MUST_USE bool replica_search_begin(const struct replica *replica,
                                   const struct replica_query *query,
                                   struct replica_search *out_search);
void replica_search_run(const struct replica_search *search, struct arena *arena,
                        struct replica_answer *out_answer);
void replica_search_drop(const struct replica_search *search);
/* Is another thread at work in it: a search, or replica_load_run? */
bool replica_is_searched(const struct replica *replica);

/* What presses on the node. Ticks, releases and expiry go on whatever it says. */
struct replica_pressure {
    bool disk_full; /* disk_full_percent is passed */
    bool
        store_stall; /* the queue of state writes is full: no appends, and only orders finish */
    bool store_behind; /* it is nearly full: only checkout is proposed */
};
enum priority replica_command_priority(enum replica_kind kind, struct slice command);
void replica_set_pressure(struct replica *replica, struct replica_pressure pressure);

/* --- Write ------------------------------------------------------------------------- */

/* Where a message may share a way with others: what is small and urgent is not to wait
 * behind what is large. */
enum replica_mail {
    REPLICA_MAIL_CONTROL,  /* votes, heartbeats, replies, asking for parts */
    REPLICA_MAIL_ENTRIES,  /* appends, manifests */
    REPLICA_MAIL_SNAPSHOT, /* parts of a snapshot */
};
struct replica_outgoing {
    uint64_t to_replica_id;
    enum replica_mail mail;
    struct slice bytes; /* valid until the next call to the replica */
};
/* The next message to another member; false when there is none. May be asked after any
 * call; a message that is not taken, or lost, does no harm. */
MUST_USE bool replica_take_message(struct replica *replica,
                                   struct replica_outgoing *out_message);
bool replica_has_message(const struct replica *replica);

/*
 * What a shard tells another of its table, as a command for that one's log: of holds over
 * several shards. Only who leads tells; a parcel that is lost or late is told again.
 */
struct replica_parcel {
    enum replica_kind kind; /* of the shard that it goes to */
    uint64_t hash;          /* the key that it goes to */
    struct slice command;   /* valid until the next call to the replica */
};
/* `cluster_level` is a feature level that every shard has reached. */
MUST_USE bool replica_take_parcel(struct replica *replica, struct moment now,
                                  uint32_t cluster_level,
                                  struct replica_parcel *out_parcel);

/* Is there something for replica_collect? */
bool replica_ready(const struct replica *replica);
/* Bytes of commands that wait to be collected. */
size_t replica_waiting_bytes(const struct replica *replica);
/* Whether proposals wait for a tick. replica_propose can make this true. */
bool replica_defers(const struct replica *replica);
/* Whether it has one entry in flight, which is at most REPLICA_GATHER_US old and holds back its
 * next one. It asks for a tick at the end of that time. */
bool replica_awaits_commit(const struct replica *replica);
/* Whether a replica that is ready has nothing to collect but a small new entry for its group. */
bool replica_can_gather(const struct replica *replica);
/*
 * Puts what waits into the batch: of proposals at most one entry, limited by
 * log_entry_max_bytes and by what the machine applies at once; the rest waits for the next
 * call, which may be for the same batch. Returns the ticket that
 * replica_written is to be called with once the batch is durable, 0 when nothing was added.
 */
uint64_t replica_collect(struct replica *replica, struct moment now,
                         struct log_batch *batch);
/* Everything collected through this ticket is durable. Tells the others, applies what is
 * committed and makes the answers. VERSION, CHECKSUM: an entry cannot be read here; the
 * replica has stopped for good (replica_failed). */
MUST_USE enum status replica_written(struct replica *replica, struct moment now,
                                     uint64_t ticket);
enum status replica_failed(const struct replica *replica);

/* What is finished, oldest first; NULL when there is no more. It is the caller's again.
 */
struct replica_proposal *replica_done_proposal(struct replica *replica);
struct replica_read *replica_done_read(struct replica *replica);

/*
 * What changed in one of the shard's degree vectors since the last call of this kind, at
 * the first everything. To be told to every degree table of the kind before the answers
 * of the same turn go out. False when nothing changed, or shards of this table have no
 * such vector; release with degree_delta_close.
 */
MUST_USE bool replica_take_degrees(struct replica *replica, enum recommend_degrees kind,
                                   struct degree_delta *out_delta);

/*
 * Who was erased since the last call, one at a time: for those who keep something of
 * customers beside the shard. ANYBODY: that is not known, for the state was loaded or
 * installed, or more than REPLICA_ERASED_MAX were not taken.
 */
enum replica_erased {
    REPLICA_ERASED_NOBODY,
    REPLICA_ERASED_ONE,
    REPLICA_ERASED_ANYBODY,
};
enum replica_erased replica_take_erased(struct replica *replica,
                                        struct hash128 *out_customer);

/* --- State ------------------------------------------------------------------------- */

/* Has anything been applied since the last replica_collect_state, or is there work on a
 * snapshot? */
bool replica_state_dirty(const struct replica *replica);
/* Bytes that a collect would write now, about. */
uint64_t replica_dirty_bytes(const struct replica *replica);
/*
 * Adds everything that changed to the batch, cut at the applied index, together with that
 * index, its term and its log time. Returns the index. Everything put into one batch is
 * written in one store_write; batches are written in the order they were collected.
 */
uint64_t replica_collect_state(struct replica *replica, struct store_batch *batch);
/* Should the state be collected now, not only with the next flush? */
bool replica_state_urgent(const struct replica *replica);
/* The batch collected at this index is in the store. Reads the store when that was the
 * install of a snapshot. */
void replica_state_written(struct replica *replica, struct moment now, uint64_t index);
/*
 * With `loads_elsewhere`, after replica_state_written. _take is true once for each installed
 * snapshot. Then _run on any thread, while the replica is used as ever but not closed; then
 * _end on the replica's thread.
 */
MUST_USE bool replica_load_take(struct replica *replica);
void replica_load_run(struct replica *replica);
void replica_load_end(struct replica *replica, struct moment now);
/* The store would survive a crash now with this applied index (replica_persisted_index):
 * the log below it may go. */
void replica_state_persisted(struct replica *replica, struct moment now, uint64_t index);
/* What replica_state_persisted wants; reads the store, so for the apply writer's thread.
 * 0 when nothing was persisted yet. */
MUST_USE enum status replica_persisted_index(struct store *store, uint64_t shard_id,
                                             uint64_t *out_index);

/* --- Look -------------------------------------------------------------------------- */

uint64_t replica_shard_id(const struct replica *replica);
uint64_t replica_id(const struct replica *replica);
uint64_t replica_leader(const struct replica *replica); /* its id; 0: not known */
/* How a replica stands to its group; a hint, on which no answer's truth may rest. */
enum replica_standing {
    REPLICA_IN_TOUCH, /* it leads, or hears who does */
    REPLICA_ORPHANED, /* it knows no leader, or has not heard it for REPLICA_SILENT_TICKS */
    REPLICA_OUTSIDE, /* it is no member, or has not learnt so far yet */
};
enum replica_standing replica_standing(const struct replica *replica);
bool replica_is_quiet(const struct replica *replica);
/* The group keeps its full heartbeat rate until then. */
void replica_keep_awake(struct replica *replica, struct moment now, uint64_t until_us);
/* Nothing came from this node for RAFT_WAKE_TICKS: the group stops being quiet if it depends on it. */
void replica_node_silent(struct replica *replica, struct moment now, uint64_t node_id);
/* Has that follower answered this leader, in this term, later than `since_us` (monotonic)? */
bool replica_heard_since(const struct replica *replica, uint64_t follower_id,
                         uint64_t since_us);
/* And within the last REPLICA_SILENT_TICKS? */
bool replica_hears(const struct replica *replica, uint64_t follower_id);
/* The node of a replica among the newest members; 0: it is none of them. */
uint64_t replica_node_of(const struct replica *replica, uint64_t replica_id);
/* No other member at all: what is asked here is answered here. */
bool replica_is_single(const struct replica *replica);
enum replica_kind replica_kind(const struct replica *replica);
void replica_status(const struct replica *replica, struct replica_status *out_status);
/* What its consensus core says alone: cheap, for whoever asks at every turn. */
void replica_core_status(const struct replica *replica, struct raft_status *out_status);
uint32_t replica_feature_level(const struct replica *replica); /* as applied */
/* Does it answer and decide, for all it knows? (Reads of several voters ask first.) */
bool replica_leads(const struct replica *replica);
uint64_t replica_applied_index(const struct replica *replica);
/* A hash over the whole applied state; equal for equal logs, whatever was flushed. */
uint64_t replica_digest(const struct replica *replica);
uint64_t replica_digest_part(const struct replica *replica, struct digest_part part);
/* Proposals and reads inside: 0 when nobody waits. */
size_t replica_busy(const struct replica *replica);

/* The SKUs that have changed since the last call, for the node's product map. At first, all. */
struct product_records replica_take_products(struct replica *replica);
/* Does a slice of the work that keeps the pooled evidence in step with that map. Returns when the next is due, or UINT64_MAX. */
uint64_t replica_pool(struct replica *replica, uint64_t now_us, bool *out_worked);

#endif
