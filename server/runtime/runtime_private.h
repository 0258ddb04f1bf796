/* SPDX-License-Identifier: Apache-2.0 */
/* What the files of the runtime share; stays in this folder. */
#ifndef SOUK_SERVER_RUNTIME_RUNTIME_PRIVATE_H
#define SOUK_SERVER_RUNTIME_RUNTIME_PRIVATE_H

#include <pthread.h>

#include "server/host/call_route.h"
#include "server/runtime/job_pool.h"
#include "server/runtime/loop.h"
#include "server/runtime/outage_probe.h"
#include "server/runtime/purger.h"
#include "server/runtime/subscription.h"
#include "shard/base/map.h"

/* Where a shard lives; the fields before `retired` never change. */
struct runtime_place {
    struct map_node node; /* by shard id */
    uint64_t shard_id;
    enum replica_kind kind;
    struct key_range range;
    struct loop *loop;
    uint64_t damaged_replica_id; /* left out at the start; 0: none */
    uint64_t stopped_replica_id;
    _Atomic(uint64_t) stopped_index; /* that crashes it; 0: it is not stopped */
    _Atomic(bool) retired;  /* split: its children have places, and the map names them */
    bool closed;            /* for that; its loop's */
    _Atomic(bool) in_split; /* the directory splits it, or has done so */
    _Atomic(enum replica_standing) standing; /* written by its loop */
    _Atomic(bool) follower_reads;            /* likewise */
    _Atomic(bool) may_vote;                  /* likewise */
    _Atomic(bool) leads;                     /* likewise */
    _Atomic(bool) follows;                   /* likewise: a replica here is in touch */
    _Atomic(uint64_t) memory_bytes;          /* likewise; 0: no replica is here */
    _Atomic(uint64_t) fixed_bytes;           /* likewise */
    uint64_t trusted_until_us;               /* without a leader; its loop's */
    /* Its loop's. */
    uint64_t leader_node_id; /* that answered last from elsewhere; 0: not known */
    uint64_t probe_us;       /* when carry.c next checks that */
    struct call_silence silence;
    struct outage_probe probe;
    uint32_t holders_tried;
    struct subscription subscription;
    struct publisher publisher;
};

struct runtime {
    const struct settings *settings;
    struct runtime_options options; /* of what is opened later; its shards are gone */
    struct loop *loops;
    unsigned loop_count;
    struct runtime_place *places;
    _Atomic(size_t) place_count; /* a split appends */
    size_t first_place_count;
    struct map by_shard; /* of the first places; read by any thread once started */
    _Atomic(uint32_t) *child_hints; /* by shard id: the later place that was last found */
    _Atomic(struct runtime_split_listener *) split_listener;
    _Atomic(bool) splitting;
    _Atomic(int) shards_down;
    _Atomic(uint64_t) free_bytes; /* of the memory budget */
    _Atomic(uint64_t) copies_bytes;
    _Atomic(uint64_t) split_us;  /* when the last split ended here; 0: none has */
    struct runtime_split *split; /* of the loop that set `splitting` */
    struct log_writer log_writer;
    struct apply_writer apply_writer;
    struct search_pool search_pool;
    struct job_pool job_pool;
    struct purger *purger;
    size_t queue_share_bytes;              /* proposal_queue_max_bytes, of each loop */
    const struct runtime_network *network; /* or NULL */
    _Atomic(uint32_t) cluster_level;
    _Atomic(bool) draining;
    _Atomic(uint64_t) narrow_until_us; /* host_share_checkouts */
    _Atomic(size_t) tasks_pending;
    struct degree_threads degree_threads;
    pthread_mutex_t degree_lock;
    struct list_cache *lists;
    pthread_mutex_t list_lock;
    pthread_mutex_t product_lock;
    struct product_map *products;
};

/* NULL: there is no such shard. */
struct runtime_place *runtime_find(const struct runtime *runtime, uint64_t shard_id);
void runtime_place_init(struct runtime_place *place, const struct runtime_shard *shard,
                        struct loop *loop);
struct replica_options runtime_replica_options(const struct runtime *runtime,
                                               const struct runtime_shard *shard);
/* Also of a split that the stop has cut short. */
void runtime_split_free(struct runtime *runtime);
/* How long a replica or a subscription is trusted without word from the shard's leader. */
uint64_t runtime_trust_us(const struct runtime_place *place);
void runtime_note_standing(struct runtime_place *place, struct moment now);
/* After the loops were made; after their replicas were opened, before any thread runs; at the end. */
void runtime_degrees_init(struct runtime *runtime, const struct settings *settings);
void runtime_degrees_start(struct runtime *runtime);
void runtime_degrees_close(struct runtime *runtime);
/* Empties the shard's vectors in the tables. */
void runtime_forget_degrees(const struct runtime_place *place);
/* The applied index of the shard's local replica, or of its subscription; 0: neither. */
uint64_t runtime_known_index(const struct runtime_place *place);
/* Gives every shard a place, and opens the replicas that are here; before any thread runs. */
MUST_USE enum status runtime_open_all(struct runtime *runtime,
                                      const struct runtime_options *options,
                                      struct problem *problem);

#endif
