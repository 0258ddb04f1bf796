/* SPDX-License-Identifier: Apache-2.0 */
/* What the files of a shard_host share; never included from outside this folder. */
#ifndef SOUK_SERVER_HOST_SHARD_HOST_PRIVATE_H
#define SOUK_SERVER_HOST_SHARD_HOST_PRIVATE_H

#include "server/host/shard_host.h"
#include "shard/base/heap.h"
#include "shard/base/list.h"
#include "shard/base/map.h"

enum {
    MILLISECOND_US = 1000,
};

/* One replica of this host. */
struct host_shard {
    struct map_node node;   /* by shard id */
    struct heap_node tick;  /* by next_tick_us */
    struct list active;     /* in host->active while it may have something to collect */
    struct list gathering;  /* in host->gathering while its entry waits for the round */
    struct list committing; /* in host->committing while the round waits for its entry */
    struct list dirty;      /* in host->dirty while its state has changed */
    struct list flushing;   /* in host->flushing while its state is on its way */
    struct list talking;    /* in host->talking while it may have messages */
    struct list telling;    /* in host->telling while it may have parcels */
    struct list counting;   /* may have news of degrees */
    struct list retired;    /* in host->retired once it takes part in nothing */
    struct replica *replica;
    uint64_t next_tick_us;
    uint64_t state_index;  /* of the batch on its way */
    uint64_t seen_index;   /* applied, and */
    bool seen_leading;     /* its role, for host->moved */
    bool quiet;            /* counted in host->quiet_count */
    bool feeding;          /* counted in host->feeding_count */
    bool sent_parcel;      /* since next_tick_us was reckoned for its parcels */
    bool degrees_held;     /* host_hold_degrees */
    unsigned batches;      /* log batches on their way that hold something of it */
    struct replica **heir; /* of host_retire_into; else NULL */
};

/* What one log batch holds of one replica. */
struct host_part {
    struct host_shard *shard;
    uint64_t ticket;
};

struct host_batch {
    struct host_part *parts;
    size_t part_count;
    size_t part_capacity;
    size_t applied; /* parts; the rest waits for host_apply */
    size_t bytes;
};

/* Follower reads (host_reads.h). */
struct host_reads {
    uint64_t node_id;
    struct map by_id; /* struct read_shard */
    struct list all;
    struct list busy;
    size_t unapplied_count; /* calls that wait for a local replica */
    uint64_t first_round;
    uint64_t round; /* the newest */
    uint64_t begun_us;
    uint64_t wanted_us; /* host_prepare_reads */
    uint64_t refresh_us;
    uint64_t typical_us;  /* of recent rounds that asked all holders */
    bool majority_chosen; /* since the holders last changed */
    bool stopped;
    struct buffer mail; /* shard, node and bytes of each message */
    size_t mail_taken;
    struct buffer message;
};

enum {
    HOST_CONTACTS_MAX = 2 * RAFT_MEMBERS_MAX, /* twice the nodes of a cluster */
};

/* Another node that Raft messages come from (host_quiet.c). */
struct host_contact {
    uint64_t node_id;
    uint64_t silent_us; /* from then on; UINT64_MAX: its groups were woken for that */
    uint64_t sentry_id; /* the shard that stays awake for it */
    uint64_t sentry_until_us;
};

struct shard_host {
    const struct settings *settings;
    struct host_shard **shards;
    size_t shard_count;
    size_t shard_capacity;
    struct map by_id;
    struct heap ticks;
    struct list active;
    struct list gathering;
    struct list committing; /* the commit round; empty: none is open */
    struct list dirty;
    struct list flushing;
    struct list talking;
    struct list telling;
    struct list counting; /* may have news of degrees */
    bool moved;
    struct list retired;              /* not in `shards` any more, and not closed yet */
    struct list jobs;                 /* reads that wait for host_take_job */
    struct list done;                 /* calls that have ended */
    host_machine_taker *take_machine; /* or NULL */
    void *take_context;
    size_t call_count;
    bool paces_reads;
    bool has_paced;    /* some replica may have a paced read that is ready */
    size_t paced_next; /* the place in `shards` whose turn is next */
    size_t queued_bytes;
    size_t pooled_next; /* the shard whose turn it is in host_pool */
    struct degree_table *degrees[RECOMMEND_DEGREES_KINDS];
    struct trending *trending;
    size_t quiet_count;
    size_t feeding_count;     /* replicas with feeds under way */
    uint64_t narrow_until_us; /* checkouts arrive until then */
    struct host_contact contacts[HOST_CONTACTS_MAX];
    struct host_reads reads;

    struct host_batch batches[HOST_BATCHES_IN_FLIGHT_MAX]; /* a ring */
    size_t batch_first;
    size_t batch_count;
    size_t durable_count; /* the oldest of them, which are being applied */

    struct moment now; /* the latest that was told */
    enum status failed;
    bool state_on_its_way;
    bool state_urgent;       /* something in `dirty` does not wait for the next flush */
    uint64_t dirty_since_us; /* when the oldest in `dirty` changed */
};

/* NULL: it is not here. */
struct host_shard *host_find(const struct shard_host *host, uint64_t shard_id);
/* Its state may have changed: into `dirty`, if so. */
void host_note_dirty(struct shard_host *host, struct host_shard *shard,
                     struct moment now);
/* After anything was told to a replica: into the lists where it has something to do. */
void host_follow(struct shard_host *host, struct host_shard *shard);
/* Gives the replica its share of the loop's window for feeds. */
void host_size_feeds(struct shard_host *host, struct host_shard *shard,
                     struct moment now);
/* Ends the calls that the replica has an answer for. */
void host_harvest(struct shard_host *host, struct host_shard *shard);
/* host_quiet.c: a Raft message has come; wakes the groups of silent nodes; when that is due. */
void host_quiet_hear(struct shard_host *host, struct host_shard *shard, struct moment now,
                     uint64_t from_replica_id);
void host_quiet_tick(struct shard_host *host, struct moment now);
uint64_t host_quiet_due_us(const struct shard_host *host);
/* When what is in `dirty` is to go to the store. */
uint64_t host_state_due_us(const struct shard_host *host);
/* Asks the replica when it needs its next tick. */
void host_reckon_tick(struct host_shard *shard, struct shard_host *host,
                      struct moment now);
/* After a step of the replica's Raft core. */
void host_stepped(struct shard_host *host, struct host_shard *shard, struct moment now);

/* The halves of host_submit: counts the call; hands it to its replica, or ends it. */
void host_admit(struct shard_host *host, struct moment now, struct shard_call *call);
void host_dispatch(struct shard_host *host, struct moment now, struct shard_call *call);
/* Ends an admitted read whose index the replica has applied. False: it needs the leader. */
MUST_USE bool host_read_at(struct shard_host *host, struct moment now,
                           struct shard_call *call);

/* host_rounds.c */
void host_reads_init(struct host_reads *reads);
void host_reads_close(struct host_reads *reads);
MUST_USE bool host_reads_take_message(struct host_reads *reads,
                                      struct host_message *out_message);
void host_reads_receive(struct shard_host *host, struct moment now,
                        const struct host_message *received);
uint64_t host_reads_due_us(const struct shard_host *host);

#endif
