/* SPDX-License-Identifier: Apache-2.0 */
/* The inside of a replica, shared by its files; stays in this folder. */
#ifndef SOUK_SHARD_REPLICA_REPLICA_PRIVATE_H
#define SOUK_SHARD_REPLICA_REPLICA_PRIVATE_H

#include "shard/base/arena.h"
#include "shard/raft/raft.h"
#include "shard/replica/install.h"
#include "shard/replica/log_time.h"
#include "shard/replica/machine.h"
#include "shard/replica/peer.h"
#include "shard/replica/replica.h"
#include "shard/replica/replica_backlog.h"
#include "shard/replica/replica_backup.h"
#include "shard/replica/replica_cut.h"
#include "shard/replica/replica_freeze.h"
#include "shard/replica/replica_pace.h"
#include "shard/replica/sending.h"
#include "shard/storage/meta_row.h"

enum {
    REPLICA_SCRATCH_INLINE_BYTES = 16 << 10,
    /* Payload read back at a time when the log is replayed. */
    REPLICA_REPLAY_BYTES = 8 << 20,
    /* Collected and not reported written: entries in flight, and what the core says besides. */
    REPLICA_TICKETS_MAX = 128,
    /* Events that one step of the core takes. */
    REPLICA_EVENTS_MAX = 64,
    /* Replaced states in which a search still runs. */
    REPLICA_RETIRED_MAX = 4,
    /* Before its deadline a read that waits for an outcome is told what is known. */
    REPLICA_OUTCOME_MARGIN_US = 10000,
    /* Bytes of messages that nobody took; more are dropped (the core sends again). */
    REPLICA_MAIL_BYTES_MAX = 32 << 20,
    /* Entries that the log keeps beyond the flushed index for followers that are alive. */
    REPLICA_LOG_KEEP_ENTRIES = 4096,
    REPLICA_TICKS_MAX = 2, /* of the core, made up for at once after a pause */
};

/* Who waits for an entry that is appended here and not applied yet. */
struct replica_entry {
    uint64_t index;
    uint64_t term;
    uint32_t own_count;      /* commands at its front that nobody waits for: a TICK */
    uint32_t proposed_count; /* those of the oldest proposals, in order */
};

/* What one collect put into a log batch. */
struct replica_ticket {
    uint64_t number;
    uint64_t sequence; /* of the core's writes in it; 0 none */
    bool install;      /* a step of the install is in it */
};

/* Messages to other members, encoded one behind the other. */
struct replica_mailbag {
    struct buffer bytes;
    struct replica_letter {
        uint64_t to_replica_id;
        enum replica_mail mail;
        size_t offset;
        size_t size;
    } * letters;
    size_t letter_count;
    size_t letter_capacity;
    size_t taken;
};

/* What a peer has said of itself. */
struct replica_peer {
    uint64_t replica_id;
    uint32_t level;       /* the feature level it supports */
    bool snapshot_wanted; /* it needs one, and has not been told of one */
    bool snapshot_offered;
};

struct replica {
    struct replica_options options;
    struct machine *machine;
    struct machine *retired[REPLICA_RETIRED_MAX]; /* somebody still searches in them */
    struct {
        struct machine *machine; /* NULL: no snapshot is being loaded */
        uint64_t index;
        enum status status;
        bool taken;
        _Atomic(bool) running; /* `machine` and `status` are another thread's */
    } load;
    struct replica_backup backup;
    struct replica_cut cut;
    struct replica_freeze freeze;
    struct log_time clock;
    struct replica_pressure pressure;
    struct allowances allowances;
    enum status failed; /* not OK: an entry could not be applied; it does nothing more */

    /* Consensus. */
    struct raft *raft;
    enum raft_role role;
    uint64_t term;
    struct raft_write write; /* what the core wants written and was not collected */
    struct replica_ticket tickets[REPLICA_TICKETS_MAX]; /* a ring, by number */
    uint64_t ticket_collected;
    uint64_t ticket_written;
    bool quiet; /* the core was, when next_raft_tick_us was set */
    uint64_t awake_until_us;
    uint64_t next_raft_tick_us;
    bool lone;                   /* the only voter: what is durable here is committed */
    bool only;                   /* no other member at all */
    bool single;                 /* nor has there been one whose word is not known here */
    struct raft_members members; /* as of the applied index */
    bool members_dirty;
    uint32_t feature_level; /* as of the applied index */
    uint32_t
        level_wanted; /* by an operator, of this leader; 0: none, or it is in the log */
    struct replica_peer peers[RAFT_MEMBERS_MAX];
    uint32_t peer_count;
    struct replica_mailbag mail;
    bool abandoned;        /* replica_abandon */
    struct arena messages; /* entries read back for followers, until the next step */
    struct install install;
    struct sending sending;
    uint64_t released;  /* told to the log */
    uint64_t compacted; /* told to the core */
    uint64_t messages_dropped;

    /* Proposals in the order they came: first those with commands on their way, then,
     * from next_append on, those with commands to append. */
    struct list proposals;
    struct list *next_append; /* == &proposals when there is none */
    size_t proposal_count;
    size_t waiting_bytes;
    struct list done_proposals;
    struct replica_pace pace;
    struct replica_backlog backlog;
    struct buffer payload; /* of the entry being made */

    /* Reads that need a TICK that is not appended yet, and those whose TICK is; those that
     * wait for the core's word that this replica still leads, and then for its index. */
    struct list untold_reads;
    struct list ticked_reads;
    struct list asking_reads;
    struct list confirming_reads;
    struct list confirmed_reads;
    struct list digest_reads; /* each for its own index */
    struct list index_reads;  /* likewise, or a later one: searches at any replica */
    /* Reads that wait for what becomes of a request: until it is known, or their deadline. */
    struct list outcome_reads;
    struct list paced_reads; /* ready, in the order in which they became so */
    uint64_t outcomes_index; /* they were looked at with this one applied */
    uint64_t read_id;
    size_t read_count;
    struct list done_reads;
    bool tick_due;       /* the machine wants one of its own */
    uint64_t tick_index; /* of the newest TICK appended */

    struct replica_entry entries[REPLICA_ENTRIES_IN_FLIGHT_MAX]; /* a ring */
    size_t entry_first;
    size_t entry_count;
    uint64_t gather_until_us; /* 0: the next entry waits for none of them */
    /* Until then, the waiting proposals only join an entry that something else needs; or 0. */
    uint64_t deferred_until_us;

    /* The applied state. */
    uint64_t applied_index;
    uint64_t applied_term;
    int64_t applied_log_ms;
    uint64_t apply_through; /* as the core said; above applied_index during a digest */
    uint64_t written_index; /* of the newest state batch that the store has */
    uint64_t state_index;   /* the newest collected state batch was cut here */
    uint64_t flushed_index;
    bool descriptor_written;
    uint64_t forget_replica_id; /* the dead one whose place this is; the log may go */
    bool install_collected;     /* the state batch on its way has a part of an install */
    uint64_t commands_applied;
    uint64_t commands_replayed;
    /* As last told to the metrics. */
    uint64_t told_holds_expired;
    uint64_t told_events;

    struct arena scratch;
    _Alignas(16) uint8_t scratch_inline[REPLICA_SCRATCH_INLINE_BYTES];
    struct buffer key;
    struct buffer value;
};

static inline bool replica_is_digesting(const struct replica *replica)
{
    return replica->machine->digests > 0;
}

/* Whether a backup or a cut keeps the leader from appending. */
static inline bool replica_is_paused(const struct replica *replica)
{
    return (replica->backup.paused_until_us | replica->cut.paused_until_us) != 0;
}

/* --- replica_raft.c ------------------------------------------------------------------ */

/* Steps the core with the events and does what it says, until nothing follows. */
void replica_raft_step(struct replica *replica, struct moment now,
                       struct raft_event *events, size_t event_count);
/* Puts what the core wants written into the batch; the sequence, 0 when there is none. */
uint64_t replica_raft_collect(struct replica *replica, struct log_batch *batch);
void replica_raft_release(struct replica *replica, struct moment now);
void replica_raft_note_members(struct replica *replica);
/* Snapshots on: cut, offered, asked for. */
void replica_snapshot_tick(struct replica *replica, struct moment now);
void replica_mail_put(struct replica *replica, enum replica_mail mail,
                      struct peer_message *message);
uint32_t replica_level_supported(const struct replica *replica);
/* Appends the entry that raises the feature level, if one is wanted. */
void replica_raise_level(struct replica *replica, struct moment now);
uint32_t replica_first_level(const struct replica *replica);
/* Serves REPLICA_METHOD_FEATURE_LEVEL. */
enum status replica_serve_level(struct replica *replica, struct moment now,
                                const struct replica_read *read);

/* --- replica_open.c ------------------------------------------------------------------ */

/* From options to a replica that is ready to step: before and after its machine is loaded. */
enum status replica_prepare(struct replica *replica, struct moment now,
                            struct problem *problem);
enum status replica_start(struct replica *replica, struct moment now);
/* For a replica that no host drives yet. Both write the store, the second once much has changed. */
enum status replica_write_state(struct replica *replica);
enum status replica_replay_entry(struct replica *replica, const struct log_entry *entry);
/* Reads the descriptor, the members and the applied index from the store. */
enum status replica_load_meta(struct replica *replica, struct moment now);
/* The snapshot is in the store: a new machine is to be loaded from it. */
void replica_load_begin(struct replica *replica, struct moment now);
struct machine *replica_machine_new(const struct replica_options *options);
enum key_table replica_table(enum replica_kind kind);
void replica_meta_key(struct replica *replica, enum meta_kind kind);
/* Frees machines in which nobody searches any more. */
void replica_free_retired(struct replica *replica);

/* --- replica_stored.c ---------------------------------------------------------------- */

/* On this thread; waits out a stall of the store. */
enum status replica_store_write(struct store *store, struct store_batch *batch);
/* The applied index of the shard's rows; 0 if there are none. */
enum status replica_stored_index(struct store *store, uint64_t shard_id,
                                 uint64_t *out_index);
/* All rows of the shard, whosever they are. */
void replica_delete_rows(const struct replica_options *options,
                         struct store_batch *batch);

/* --- The others ----------------------------------------------------------------------- */

static inline struct replica_proposal *replica_proposal_of(struct list *link)
{
    return LIST_ENTRY(link, struct replica_proposal, link);
}

static inline bool replica_past(uint64_t deadline_us, struct moment now)
{
    return deadline_us != 0 && now.monotonic_us > deadline_us;
}

/* Does the next entry wait for more to come? */
/* After a step of the core: moves its next tick if it has become quiet, or ceased to be. */
void replica_note_quiet(struct replica *replica, struct moment now);
bool replica_gathers(const struct replica *replica);
/* The log time that an entry would get now. */
int64_t replica_bounded_ms(const struct replica *replica, struct moment now);
/* The moment as log time judges it: the clock bounded by those of a quorum. */
struct moment replica_judged(const struct replica *replica, struct moment now);
/* Gives the state machine the smallest memory allowance of the members. */
void replica_pass_allowance(struct replica *replica, struct moment now);
/* Ends every proposal and read that only a leader can decide. */
void replica_step_down(struct replica *replica);
/* Something of its own log or state was not there as it was written (CHECKSUM, IO; any
 * other status is no matter): it stops for good, to be rebuilt, when the other voters are a
 * quorum. Else it goes on with what it has, and only who asked is refused. */
void replica_unreadable(struct replica *replica, enum status status);
/* Those that wait for the state as it is at this very index. */
void replica_serve_digests(struct replica *replica);
/* Searches that any replica answers from the index on that they name. */
/* The part of replica_serve_read that reads the state machine. False: it needs another slice. */
bool replica_read_machine(struct replica *replica, struct moment now,
                          struct replica_read *read);
void replica_serve_indexed(struct replica *replica, struct moment now);
void replica_serve_waiting(struct replica *replica, struct moment now);
/* Answers who waits for an outcome that is known by now, or cannot wait any longer. */
void replica_serve_outcomes(struct replica *replica, struct moment now);
/* The earliest deadline of a parked read; UINT64_MAX if none has one. */
uint64_t replica_outcome_due_us(const struct replica *replica);
/* Applies one committed entry, and answers who waits for it. VERSION or CHECKSUM: the
 * replica must stop. */
enum status replica_apply_entry(struct replica *replica, const struct log_entry *entry);
struct replica_stamp replica_stamp(const struct replica *replica);
void replica_serve_read(struct replica *replica, struct moment now,
                        struct replica_read *read);
/* Does it touch a hold that is due by the bounded clock, so that a TICK goes first? */
bool replica_read_due(struct replica *replica, struct moment now,
                      const struct replica_read *read);
/* Brings the metrics of what the state holds up to date. */
void replica_tell_metrics(struct replica *replica);
/* Takes a proposal off and puts it among the done ones. */
void replica_end_proposal(struct replica *replica, struct replica_proposal *proposal,
                          enum status status);
void replica_end_read(struct replica *replica, struct replica_read *read,
                      enum status status);

#endif
