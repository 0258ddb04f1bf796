/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The threads of a node and the hand-overs between them.
 *
 *   rpc workers, anyone --runtime_submit--> shard loops (setting shard_loops)
 *   shard loops --log batch--> log writer (one) --synced--> shard loops
 *   shard loops --long search--> search workers (setting search_workers) --> shard loops
 *   shard loops --state batch--> apply writer (one) --written--> shard loops
 *
 * Each replica lives on exactly one loop; its struct shard_host is touched by that loop's
 * thread alone. The log writer merges the ready batches of all loops into one synced
 * write. The apply writer feeds the state store and may stall there: then proposals are
 * refused with OVERLOADED, and ticks go on. Any error of the log or the state store other
 * than OVERLOADED is fail-stop: one line is logged and the process ends at once with exit
 * code RUNTIME_EXIT_FAILED (74, EX_IOERR); nothing is retried, since a failed fsync has
 * already lost what it covered.
 *
 * All functions are for any thread unless said else.
 */
#ifndef SOUK_SERVER_RUNTIME_RUNTIME_H
#define SOUK_SERVER_RUNTIME_RUNTIME_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "server/host/shard_call.h"
#include "server/host/shard_host.h"
#include "server/runtime/apply_writer.h"
#include "shard/base/clock.h"
#include "shard/base/heap.h"
#include "shard/base/mailbox.h"
#include "shard/base/setting.h"
#include "shard/base/status.h"
#include "shard/recommend/sources.h"
#include "shard/recommend/trending.h"
#include "shard/replica/applying.h"
#include "shard/replica/replica.h"
#include "shard/storage/file.h"
#include "shard/storage/key.h"

enum {
    RUNTIME_LAZY_US = 50 * 1000,
    RUNTIME_ORPHANED_TICKS_MAX = 50, /* of Raft: several elections */
    RUNTIME_EXIT_FAILED = 74,
    RUNTIME_SHARDS_MAX = 1089, /* the largest settings, and the directory */
};

struct runtime;

/* Work that lives on a loop: coordination, fan-in of several shard calls. */
struct runtime_task {
    struct mailbox_node node;
    void (*run)(struct runtime_task *task, struct moment now);
};

/* Work of a request that is too long for a loop, and needs nothing that a loop owns. */
struct runtime_job {
    struct list link;
    /* Does a slice of it. True: it has ended, and its memory may be gone. */
    bool (*run)(struct runtime_job *job);
};

struct runtime_shard {
    uint64_t shard_id;
    enum replica_kind kind;
    uint64_t replica_id; /* names it in the log; 0: none of this shard is here */
    struct key_range range;
    uint64_t range_epoch;
    bool joins; /* a group that was there before it (replica_options) */
    /* Other nodes have all that it has: should its log be damaged, the runtime starts
     * without it, and runtime_damaged tells. */
    bool dispensable;
    uint64_t gone_replica_id; /* was here, and its group has let it go: discarded first */
};

/*
 * The way to other nodes (server/peer), on loops' threads. A store of one node has none.
 */
struct runtime_network {
    /* A message to a replica elsewhere, copied; it may be dropped. */
    void (*send)(void *context, const struct host_message *message);
    /* What was sent in this turn of the loop may go now. */
    void (*flush)(void *context);
    bool (*connected)(void *context, uint64_t node_id);
    /* Takes a call to the node that leads its shard; OK: runtime_return follows, once. Else
     * the call is the runtime's still: UNREACHABLE, or OVERLOADED. */
    enum status (*forward)(void *context, uint64_t node_id, struct shard_call *call);
    /* Another node that has a replica of the shard, each attempt another one. 0: there is
     * none, or replica_id is what this node shall have, and will know more. */
    uint64_t (*holder)(void *context, uint64_t shard_id, uint64_t replica_id,
                       uint32_t attempt);
    void *context;
};

struct runtime_options {
    const struct settings *settings; /* outlives the runtime */
    struct store *store;             /* the caller closes both after runtime_stop */
    struct log_store *log;
    const struct runtime_shard *shards; /* copied */
    size_t shard_count;
    uint64_t hash_seed; /* of the cluster */
    struct hash128 cluster_id;
    uint32_t first_feature_level; /* as in replica_options */
    unsigned load_threads; /* that load replicas at the start; 0: the caller alone */
    uint64_t node_id;      /* of this node */
    uint64_t seed;         /* of chance in elections: anew at each start */
    const struct runtime_network *network; /* NULL: there are no other nodes */
    /* Whose file system is watched for disk_full_percent; NULL: none is. */
    const char *disk_dir;
    /* Entries that crash apply. Their replicas are not opened, and keep their rows and logs. */
    const struct applying *crashes;
    size_t crash_count;
    struct file_system *files; /* asked for its space; NULL: the real one */
};

/*
 * Opens every replica (loads its state, replays its log) on the calling thread, then
 * starts the threads. On failure nothing runs and `problem` says what to do.
 */
MUST_USE enum status runtime_start(const struct runtime_options *options,
                                   struct problem *problem, struct runtime **out_runtime);
/*
 * Refuses new calls with DRAINING, finishes those in flight, writes all state, syncs it,
 * joins the threads and frees everything. The edges have stopped before.
 */
void runtime_stop(struct runtime *runtime);

/*
 * Hands a call to its shard. OK: call->done will run once, on the shard's loop. Anything
 * else: `done` never runs and the call is the submitter's at once:
 *   OVERLOADED     proposal_queue_max_bytes wait on that loop
 *   DRAINING       the runtime is stopping
 *   EPOCH_CHANGED  no such shard here
 */
MUST_USE enum status runtime_submit(struct runtime *runtime, struct shard_call *call);
/* shard_call_fits, for a queue outside the runtime. Any thread. */
bool runtime_call_fits(const struct runtime *runtime, const struct shard_call *call,
                       size_t queued, size_t size);

/*
 * With a network, a call whose shard is led elsewhere goes there, at most once on each
 * attempt, and is repeated while its deadline allows (server/host/call_route.h); its `done`
 * runs on the loop of its shard all the same.
 *
 * A call that was forwarded is back: with OK the bytes are call_encode_answer's (copied),
 * else none came. Any thread.
 */
void runtime_return(struct runtime *runtime, struct shard_call *call, enum status status,
                    struct slice answer);

/* Messages from another node, for replicas here. */
struct runtime_letters;
struct runtime_letters_part {
    struct mailbox_node node;
    struct runtime_letters *letters;
};
struct runtime_letters {
    const struct host_message *messages;
    size_t message_count;
    struct runtime_letters_part *parts; /* one for each loop; filled here */
    /* On the thread of the last loop, or in runtime_deliver: all has been taken. */
    void (*taken)(struct runtime_letters *letters);
    _Atomic(unsigned) references;
};
/* To the loops of their shards, in the order of delivery per thread. */
void runtime_deliver(struct runtime *runtime, struct runtime_letters *letters);

/*
 * Opens a replica of a shard that has none here, while everything runs: it may take long,
 * and happens on the apply writer's thread. The memory is the caller's again when `opened`
 * is entered, on the shard's loop; by then the replica is in the host of that loop, or
 * `status` is not OK. With a replica_id of 0 nothing is opened in the place of what is gone.
 */
struct runtime_opening {
    struct runtime_shard shard; /* kind and range are filled here */
    void (*opened)(struct runtime_opening *opening, enum status status,
                   const struct problem *problem);
    /* The runtime's. */
    struct runtime *runtime;
    struct apply_writer_job job;
    struct runtime_task task;
    struct replica *replica;
    struct problem problem;
    enum status status;
};
/* On the loop of the shard. */
void runtime_open(struct runtime *runtime, struct runtime_opening *opening);
/* `split` runs on the parent's loop, one at a time: the two children take calls now. Once it
 * returns, calls to the parent end with EPOCH_CHANGED. */
struct runtime_split_listener {
    void (*split)(struct runtime_split_listener *listener,
                  const struct runtime_shard children[2]);
};
/* No shard is replaced before this. The listener outlives the runtime. */
void runtime_listen_to_splits(struct runtime *runtime,
                              struct runtime_split_listener *listener);
/* What is left of the memory budget. Any thread. */
void runtime_note_free_memory(struct runtime *runtime, uint64_t bytes);
uint64_t runtime_free_memory(const struct runtime *runtime);
/* A table that the node copies from all shards counts as fixed memory. `charged` is its last size.
 * Any thread. */
void runtime_charge_copy(struct runtime *runtime, uint64_t *charged, uint64_t bytes);
uint64_t runtime_copies_bytes(const struct runtime *runtime);
/* Adds the memory of local replicas that `sizes` lacks, as it does before the first spec. Any thread. */
struct sizes;
void runtime_add_sizes(const struct runtime *runtime, struct sizes *sizes);
/* May a shard be paused by a split, here or on a node that is slower? Any thread. */
bool runtime_near_split(struct runtime *runtime);
/* Whether the shard is being split, or is a half that awaits other nodes. False without a quorum, and
 * once its halves have replaced it. Any thread. */
bool runtime_shard_is_splitting(const struct runtime *runtime, uint64_t shard_id);
/* On a loop, at each tick: begins to replace one of its shards that `directory` has retired.
 * While it returns true, no replica may be opened or discarded on that loop. */
bool runtime_follow_layout(struct runtime *runtime, unsigned loop,
                           const struct directory *directory);
/* On a loop, at each tick: learns which nodes can serve follower reads of its shards. */
void runtime_follow_holders(struct runtime *runtime, unsigned loop,
                            const struct directory *directory);
bool runtime_has_follower_reads(const struct runtime *runtime, uint64_t shard_id);
/* What a submitter can know of a shard without asking its loop; as of the last survey. */
struct runtime_sight {
    unsigned loop;
    bool only_here; /* this node leads it, and no other serves its reads */
    bool orphaned;  /* REPLICA_ORPHANED */
    bool read_here; /* a replica on this node serves its reads */
};
struct runtime_sight runtime_sight(const struct runtime *runtime, uint64_t shard_id);
/* Returns `fresh.since_us` for the calls of a request that has arrived. Unless they may be stale,
 * their ReadIndex round begins now. */
uint64_t runtime_prepare_reads(struct runtime *runtime, uint64_t staleness_us);
/* On a loop: notes how its replicas stand. */
void runtime_survey(struct runtime *runtime, unsigned loop, struct moment now);
/* Any thread: as of the last survey; OUTSIDE also where there is no replica, or one that has heard no
 * leader yet, or none for RUNTIME_ORPHANED_TICKS_MAX: its group may have gone on without it. */
enum replica_standing runtime_standing(const struct runtime *runtime, uint64_t shard_id);
/* Any thread: whether this node has found no leader of the shard for longer than elections take. */
bool runtime_shard_is_down(const struct runtime *runtime, uint64_t shard_id);
bool runtime_has_outage(const struct runtime *runtime); /* of any shard */
/* Any thread: the entry at which the shard's replica here is stopped; its index is 0 if it is not. */
struct applying runtime_stopped_at(const struct runtime *runtime, uint64_t shard_id);
/* Any thread: whether a periodic look at all replicas can be skipped, because there are many, they
 * have been idle since the look at `last_us`, and that is less than `most_us` ago. */
bool runtime_idle_since(const struct runtime *runtime, uint64_t last_us, uint64_t most_us,
                        struct moment now);
/* Any thread: whether this node led the shard at the last survey. */
bool runtime_leads(const struct runtime *runtime, uint64_t shard_id);
/* On the shard's loop: does an up-to-date subscription stand in for a local replica? Then the
 * standing is IN_TOUCH, watchers are told, and a MEMBERS query with `at_index` waits for it. */
bool runtime_is_subscribed(const struct runtime *runtime, uint64_t shard_id);
/* On the shard's loop, in a watcher: replica_take_erased of the replica or the subscription.
 * Subscribers of this node hear of an erasure once it is taken here. */
enum replica_erased runtime_take_erased(struct runtime *runtime, uint64_t shard_id,
                                        struct hash128 *out_actor);
/* The replica of this shard that was found damaged at the start, and left out; 0: none. */
uint64_t runtime_damaged(const struct runtime *runtime, uint64_t shard_id);

/* For what must not go on: one line is logged and the process ends (RUNTIME_EXIT_FAILED).
 */
void runtime_give_up(const char *where, const char *what, enum status status)
    __attribute__((noreturn));

/*
 * The cluster's feature level (feature_level.h), as this node's replica of the directory has
 * applied it. Finalizing raises the directory last, so no shard is below this level.
 */
uint32_t runtime_cluster_level(const struct runtime *runtime);

/* Is this node's replica of the shard known to be no reader's? Any thread. */
bool runtime_may_vote(const struct runtime *runtime, uint64_t shard_id);
/* What the store may take on disk in total before disk_full_percent is passed; 0: not known. */
uint64_t runtime_disk_capacity(const struct runtime *runtime);

/* Is disk_full_percent passed? */
bool runtime_disk_full(const struct runtime *runtime);

/* The host of a loop, for that loop's thread only: in tasks and timers. */
struct shard_host *runtime_host(struct runtime *runtime, unsigned loop);

/*
 * The degrees of all shards, local or subscribed to, as searching and ranking need them: one table
 * per vector. The loops share the counts, which a shard's loop updates before the answers of
 * that turn go out. Borrowed, and for that loop's thread only.
 */
struct degree_table *runtime_degrees(struct runtime *runtime, unsigned loop,
                                     enum recommend_degrees kind);
/* Their memory. Any thread. */
uint64_t runtime_degrees_bytes(struct runtime *runtime);
/* Any thread. Its bytes count with those of the degrees. */
const struct product_map *runtime_products(const struct runtime *runtime);
/* The node's neighbour lists. Any thread. */
struct list_cache *runtime_lists(struct runtime *runtime);
/* What rises in a loop's tables; as runtime_degrees. */
struct trending *runtime_trending(struct runtime *runtime, unsigned loop);

/* Which shard of a table owns a key; false when none here does. */
bool runtime_owner(const struct runtime *runtime, enum replica_kind kind, uint64_t hash,
                   uint64_t *out_shard_id);
unsigned runtime_loop_count(const struct runtime *runtime);
/* Which loop owns a shard; false when it is not here. */
bool runtime_loop_of(const struct runtime *runtime, uint64_t shard_id,
                     unsigned *out_loop);
/* Whether the caller is that loop's thread. */
bool runtime_on_loop(const struct runtime *runtime, unsigned loop);

/*
 * Runs the task once on that loop's thread, in order of posting per posting thread. The
 * memory is the poster's again when `run` is entered (it may free it). Tasks posted
 * before runtime_stop are all run.
 */
void runtime_post(struct runtime *runtime, unsigned loop, struct runtime_task *task);
/* The same for a step of a read. A loop spends only a share of each turn on these, so other tasks
 * may overtake them. */
void runtime_post_paced(struct runtime *runtime, unsigned loop,
                        struct runtime_task *task);
/* Runs the job on a thread that is no loop. Any thread; runtime_stop waits for it. */
void runtime_offload(struct runtime *runtime, struct runtime_job *job);
/* How much of a core the loop used in its last period of ten seconds. Any thread. */
uint32_t runtime_loop_cpu_percent(const struct runtime *runtime, unsigned loop);
/* The longest turn of any loop since the last call. Any thread. */
uint64_t runtime_take_longest_turn_us(struct runtime *runtime);

/* A timer of a loop; those that have not fired by runtime_stop never do. Embedded, zeroed before its first use. That loop's thread only. */
struct runtime_timer {
    struct heap_node node;
    uint64_t due_us;
    bool lazy; /* may be RUNTIME_LAZY_US late, to fire when the loop wakes anyway */
    void (*fire)(struct runtime_timer *timer, struct moment now);
};
/* Fires once at or after `due_us` (monotonic); setting it again moves it. */
void runtime_timer_set(struct runtime *runtime, unsigned loop,
                       struct runtime_timer *timer, uint64_t due_us);
/* Harmless when not set. */
void runtime_timer_clear(struct runtime *runtime, unsigned loop,
                         struct runtime_timer *timer);

/* Told whenever its shard has applied something; at first at once. Embedded, zeroed before
 * its first use. That loop's thread only. */
struct runtime_watcher {
    struct list link;
    uint64_t shard_id;
    uint64_t seen_index; /* applied, as it was told last */
    void (*moved)(struct runtime_watcher *watcher, struct moment now);
};
void runtime_watch(struct runtime *runtime, unsigned loop,
                   struct runtime_watcher *watcher);
/* Harmless when it does not watch. Never inside any `moved`. */
void runtime_unwatch(struct runtime_watcher *watcher);

#endif
