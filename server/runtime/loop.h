/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One shard loop: a libuv loop on its own thread, the host of its replicas, and the
 * mailboxes through which everything reaches it. Inside server/runtime only.
 *
 * A turn takes all that came, hands the next log batch to the log writer BEFORE it
 * applies the one that has become durable (so the disk works while this thread does),
 * and gives back what has ended. What is durable is applied entry by entry over several
 * turns, so that questions wait for one of them and not for all. A second batch may wait
 * at the writer, but only once it holds as much as the one being synced: many small
 * batches would cost more syncs than they save waiting.
 */
#ifndef SOUK_SERVER_RUNTIME_LOOP_H
#define SOUK_SERVER_RUNTIME_LOOP_H

#include <pthread.h>
#include <stdatomic.h>
#include <uv.h>

#include "server/host/shard_host.h"
#include "server/runtime/apply_writer.h"
#include "server/runtime/log_writer.h"
#include "server/runtime/runtime.h"
#include "server/runtime/search_pool.h"
#include "shard/base/heap.h"
#include "shard/base/mailbox.h"

enum {
    LOOP_LOG_JOBS = 2,  /* one being synced, one waiting behind it */
    LOOP_TURNS_MAX = 8, /* in a row for what a loop sent itself, before it looks at uv */
    LOOP_APPLY_US = 50, /* of a turn, after which no further entry is begun */
    /* Turns that follow each other at once share frames to other nodes, for so long. */
    LOOP_FLUSH_US = 250,
    LOOP_LONG_APPLY_BYTES = 16 << 10,
};

struct loop;

struct loop_log_job {
    struct log_writer_job job;
    struct loop *loop;
    bool at_writer; /* the loop's */
    size_t bytes;   /* of commands inside */
};

struct loop_state_job {
    struct apply_writer_job job;
    struct loop *loop;
};

/* What a crash would leave of a shard; allocated by the apply writer, freed here. */
struct loop_persisted {
    struct mailbox_node node;
    uint64_t shard_id;
    uint64_t index;
};

struct loop {
    struct runtime *runtime;
    unsigned index;
    const struct settings *settings;
    struct log_writer *log_writer;
    struct apply_writer *apply_writer;
    struct search_pool *search_pool;
    size_t apply_share_bytes; /* this loop's part of apply_queue_max_bytes */

    /* Posted to by any thread. */
    struct mailbox calls;
    struct mailbox tasks;
    struct mailbox paced_tasks;
    struct mailbox synced;    /* log jobs that came back */
    struct mailbox written;   /* the state job that came back */
    struct mailbox persisted; /* struct loop_persisted */
    struct mailbox searched;  /* calls that a search worker answered */
    struct mailbox letters;   /* struct runtime_letters_part */
    struct mailbox returned;  /* struct loop_return */
    uv_async_t wake;
    _Atomic(size_t) queued_bytes; /* of all calls between submit and done; 0: none */
    _Atomic(uint64_t) longest_turn_us;
    _Atomic(uint32_t) cpu_percent; /* of one core, in the last complete period */
    _Atomic(bool) disk_full;
    _Atomic(bool) stopping;
    _Atomic(uint64_t)
        active_us;            /* the last turn in which the host moved or was not quiet */
    _Atomic(bool) has_rounds; /* follower reads are possible */
    _Atomic(uint64_t) reads_wanted_us; /* runtime_prepare_reads; 0: nothing new */

    /* The loop's thread only, from loop_start on. */
    uv_loop_t uv;
    uv_timer_t timer;
    pthread_t thread;
    struct shard_host *host;
    struct heap timers;
    struct mailbox_node *paced_next; /* taken from paced_tasks, and not run yet */
    struct heap waiting;             /* calls, for their next attempt: travel.waits */
    struct list multi_waiting; /* reads of several shards, for rounds or for replicas */
    struct list multi_ready;   /* and for their share of a turn */
    size_t multi_ready_count;
    const struct runtime_network *network; /* or NULL */
    uint64_t node_id;
    struct list watchers; /* struct runtime_watcher */
    struct loop_log_job log_jobs[LOOP_LOG_JOBS];
    struct loop_state_job state_job;
    uint64_t state_job_bytes; /* 0 while the job is here */
    struct replica_pressure pressure;
    _Atomic(size_t) *tasks_pending; /* of the runtime: posted and not yet run */
    size_t calls_behind;            /* that came and are not taken yet */
    uint64_t unflushed_us;          /* the length of the turns since loop_flush */
    uint64_t period_us;             /* when the period of cpu_percent began, */
    uint64_t period_cpu_us;         /* and the thread's CPU time then */
    bool again;                     /* something came while the turn was running */
    uint64_t pool_due_us;           /* of loop_pool */
    bool subscription_news;         /* subscriptions or their publishers may have work */
    bool watcher_news;              /* a watcher is to be told although no shard moved */
    bool loaded;                    /* a snapshot was loaded in this turn */
    uint64_t
        holders_version; /* of the directory and the places, as the host knows them */
    bool closing;
    bool abandoned; /* what other nodes would have to decide was given up */
};

/* A call that came back from another node; allocated by who brings it, freed here. */
struct loop_return {
    struct mailbox_node node;
    struct shard_call *call;
    enum status status;
    struct buffer answer;
};

/* Before the thread starts: what runs on the starter's thread. */
void loop_init(struct loop *loop, struct runtime *runtime, unsigned index,
               const struct settings *settings);
void loop_start(struct loop *loop);
/* Nothing is submitted any more. The loop ends once it is at rest and so is what could
 * still post to it: the calls of all loops and the tasks posted. */
void loop_stop(struct loop *loop);
void loop_join(struct loop *loop);
void loop_close(struct loop *loop);

/* Any thread. */
void loop_wake(struct loop *loop);
void loop_post_call(struct loop *loop, struct shard_call *call);
/* To the host, or a search worker; the loop's thread. */
void loop_take_call(struct loop *loop, struct moment now, struct shard_call *call);
/* The call's `done` while it may travel: on the loop's thread. */
void loop_call_ended(struct shard_call *call);
void loop_post_return(struct loop *loop, struct loop_return *back);
void loop_post_letters(struct loop *loop, struct runtime_letters_part *part);
void loop_post_task(struct loop *loop, struct runtime_task *task);
/* Does not wake the loop: cutting the log is in no hurry. */
void loop_post_persisted(struct loop *loop, struct loop_persisted *persisted);
/* Does a message for this shard go to this loop? One of nobody here goes to the first. */
bool runtime_owns(const struct runtime *runtime, const struct loop *loop,
                  uint64_t shard_id);
/* On a search worker's thread: the answer of a call that the loop handed over. */
void loop_post_searched(void *loop, struct shard_call *call);
bool loop_is_current(const struct loop *loop);

/* The loop's thread. */
void loop_timer_set(struct loop *loop, struct runtime_timer *timer, uint64_t due_us);
void loop_timer_clear(struct loop *loop, struct runtime_timer *timer);

/* OK: it is the loop's host's. DRAINING: too late, it is the caller's still. */
MUST_USE enum status loop_take_replica(struct loop *loop, struct replica **replica);

/* loop_reads.c: host_advance_reads and host_serve_reads. */
void loop_advance_reads(struct loop *loop, struct moment now);
bool loop_serve_reads(struct loop *loop, struct moment now);

/* loop_multi.c. Advancing is true if it applied entries; serving tries one shard, and is false if
 * there was none. */
void loop_take_multi(struct loop *loop, struct moment now, struct shard_call *call);
bool loop_advance_multi(struct loop *loop, struct moment now);
bool loop_serve_multi(struct loop *loop, struct moment now);
uint64_t loop_multi_due_us(const struct loop *loop);

/* loop_pace.c. Each runs as many as fit into its share of a turn, and at least one. */
void loop_run_paced_tasks(struct loop *loop, struct moment now);
void loop_serve_paced_reads(struct loop *loop, struct moment now);
void loop_note_turn(struct loop *loop, uint64_t begin_us, uint64_t end_us);

/* Hands the jobs of reads to other threads. */
void loop_start_jobs(struct loop *loop);

/* After a state batch was written. */
void loop_start_loads(struct loop *loop);
host_machine_taker loop_free_machine;

void loop_watch(struct loop *loop, struct runtime_watcher *watcher);
void loop_tell_watchers(struct loop *loop, struct moment now);
bool loop_is_watched(const struct loop *loop, uint64_t shard_id);
/* The shard's watchers are told in this turn, whether its index has moved or not. */
void loop_rouse_watchers(struct loop *loop, uint64_t shard_id);
/* Ends a call that the host never had. */
void loop_end_call(struct loop *loop, struct shard_call *call);

/* runtime.c. No call is between runtime_submit and its done, and no task between
 * runtime_post and the end of its run; final once the runtime drains. */
bool runtime_is_quiet(const struct runtime *runtime);
/* runtime_replicas.c: follows the level of the directory, if this loop has it. */
void runtime_note_level(struct runtime *runtime, const struct loop *loop);
/* runtime_degrees.c: tells the tables and subscribers; takes the delta. Loop's thread. */
void runtime_publish_degrees(struct runtime *runtime, struct loop *from,
                             struct host_news *news);

/* Adds a shard's changed SKUs to the node's product map and to the shard's feed. On its loop. */
void runtime_publish_products(struct runtime *runtime, uint64_t shard_id,
                              struct product_records records);
/* Publishes the changed SKUs of the loop's replicas. */
void loop_publish_products(struct loop *loop);
/* Pools evidence for a moment, if the map has changed. Returns whether it did. */
bool loop_pool(struct loop *loop, struct moment now);

#endif
