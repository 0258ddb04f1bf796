/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One node of the simulated world: the host and its replicas over the segment log on files
 * that can crash, a store that can crash, its clocks, and its coordinator. The code that
 * decides is the server's own; only what the runtime's threads do is done here, by events.
 */
#ifndef SOUK_TESTS_SIM_NODE_H
#define SOUK_TESTS_SIM_NODE_H

#include <stdbool.h>
#include <stdint.h>

#include "server/host/reconcile.h"
#include "server/host/shard_host.h"
#include "server/host/size_report.h"
#include "server/pipeline/flow.h"
#include "shard/base/steady_clock.h"
#include "shard/placement/directory.h"
#include "tests/lib/crash_files.h"
#include "tests/lib/memory_store.h"
#include "tests/sim/chance.h"
#include "tests/sim/event.h"
#include "tests/sim/network.h"
#include "tests/sim/node_split.h"
#include "tests/sim/regulars.h"

enum {
    SIM_SHARDS_MAX = 18,
    SIM_SEGMENT_BYTES = 128 << 10,
    SIM_TURN_US = 30,       /* a loop needs so long to look around */
    SIM_APPLY_MOST = 4,     /* entries that it applies in between */
    SIM_LOG_LEAST_US = 300, /* a write with its sync */
    SIM_LOG_MOST_US = 3000,
    SIM_LOG_TAIL_US = 100000, /* one in two hundred takes up to so long */
    SIM_STATE_LEAST_US = 500,
    SIM_STATE_MOST_US = 5000,
    SIM_CHUNK_BYTES = 4096, /* of a snapshot */
    SIM_IDLE_US = 50000,    /* until the log writer marks its end */
    SIM_TOLD_EVERY = 64,    /* entries, until the state is compared again */
    SIM_FLUSH_LEAST_US = 500000,
    SIM_FLUSH_MOST_US = 6000000,
    SIM_BOOT_LEAST_US = 50000,
    SIM_BOOT_MOST_US = 1000000,
    SIM_NODE_CALLS_MAX = 4096, /* in one node; more are dropped, as by a full queue */
};

/* A shard's place on a node: what runs there, and what whoever runs the cluster wishes. */
struct sim_seat {
    bool routes; /* the shard exists, as far as this node has followed splits */
    bool runs;
    bool retired;        /* while the node ran, and its rows are not discarded yet */
    uint64_t replica_id; /* the newest one's; 0: there never was one */
    uint64_t opened_id;  /* of the newest that was ever opened: whose rows lie here */
    uint64_t dead_id;    /* damaged: runs no more, and is to be replaced; 0: none */
    /* One that replaces another: which, and what the group said of itself then. */
    uint64_t replaces;
    uint32_t healthy_voters;
    struct raft_members told;
    bool wanted;           /* what follows is members.c's */
    uint64_t asked_id;     /* whose going was ordered last */
    uint64_t leaves_us;    /* wanted no more from then on; 0: not by itself */
    uint64_t returns_us;   /* wanted again then; 0: not by itself */
    unsigned leaves_for;   /* wanted no more once the one on this node votes: node + 1 */
    bool log_doubt;        /* a bit of its log was flipped, and not found so far */
    struct buffer flipped; /* key of a row of its state that was; empty: none */
    uint64_t doubt_us;     /* when it was */
};

enum sim_death {
    SIM_DEATH_KILL,  /* the process ends: the system keeps what was written to files */
    SIM_DEATH_POWER, /* the machine ends: the disks lose what they may */
};

struct sim_world;

struct sim_node {
    struct list_cache *lists;
    struct sim_world *world;
    unsigned id;
    bool up;
    uint64_t epoch; /* lives so far; events of an earlier one are void */
    struct rng rng;
    struct rng disk_rng;
    struct rng turn_rng;
    struct sim_clock clock;
    int64_t leap_ms; /* by which its wall clock is wrong for some seconds */
    struct steady_clock steady;
    struct crash_files *files;
    struct store *store;
    struct log_store *log;
    struct shard_host *host;

    struct log_batch batches[HOST_BATCHES_IN_FLIGHT_MAX]; /* made, not yet written */
    size_t batch_first;
    size_t batch_count;
    bool log_busy;
    uint64_t log_written_us; /* for the marker */
    bool idle_planned;
    bool marked;
    struct store_batch state;
    bool state_busy;
    uint64_t turn_us; /* of the turn that is planned; 0: none */

    uint64_t paused_until_us;
    uint32_t slow_turn_factor; /* 1: as fast as it should be */
    uint32_t slow_disk_factor;
    bool disk_full;
    bool boot_held; /* stays down until a fault ends */
    struct list calls;
    unsigned call_count;
    struct list flows;
    uint64_t reads_epoch; /* epoch + 1 once its host has begun follower reads */

    uint64_t node_id;           /* its name in the cluster; 0: it is in none, and down */
    unsigned joins;             /* names that it had before */
    struct directory directory; /* as it remembers it; version 0: it is alone */
    uint64_t learnt_us;         /* when that changed last, in this life */
    uint64_t claim_us;          /* when leads are claimed next */
    struct buffer heard;        /* a newer one, not written down yet */
    bool asking;                /* for it */
    bool parting;               /* a group, whether it does without a replica here */
    size_t holders_tried[SIM_SHARDS_MAX]; /* by shard, as in the server: each in turn */
    uint64_t asked_index;                 /* applied here, and the directory the same */
    uint64_t restart_us;                  /* it is to run other replicas then; 0: not */
    bool lost;           /* given up: to be removed, and to join as another one */
    bool wanted;         /* in the cluster; members.c's, as what follows */
    uint64_t returns_us; /* wanted again then; 0: not by itself */
    uint64_t ends_us;    /* it was let go, and its folder is emptied then */

    struct sim_node_split split;
    struct reconcile reconcile;
    struct size_report size_report;
    bool surveying[SIM_SHARDS_MAX];

    struct sim_seat seats[SIM_SHARDS_MAX]; /* by place of the shard */
    const struct sim_fault *damage;        /* waits for the atlas to let it; or NULL */
    unsigned logs_lost;                    /* each log has an identity of its own */
    /* By the place of the shard, as last told. */
    uint64_t led_term[SIM_SHARDS_MAX];   /* the last that it was seen to lead */
    uint64_t told_index[SIM_SHARDS_MAX]; /* whose state was told */
};

void node_init(struct sim_node *node, struct sim_world *world, unsigned id);
void node_close(struct sim_node *node);

struct moment node_now(struct sim_node *node);
/* Opens log, host and the replicas that it is to run, as it remembers the cluster. */
void node_boot(struct sim_node *node);
/* While it runs: discards what was let go at this place, and opens what is to be there. The
 * node dies if its disk fails. */
void node_reseat(struct sim_node *node, unsigned place);
/* Opens a child that the running node has just converted; the node dies if its disk fails. */
void node_seat_child(struct sim_node *node, unsigned place, bool campaigns);
/* An event for its present life. */
void node_plan(struct sim_node *node, uint64_t after_us, enum sim_event_kind kind,
               void *data);
/* Nothing when it is down. It starts again after a while, unless boot_held. */
void node_die(struct sim_node *node, enum sim_death how);
void node_plan_boot(struct sim_node *node);
/* New disks for its log, and whatever else is a file, or for its state; it is down. */
void node_empty(struct sim_node *node, bool log, bool state);
/* A disk answered an error: it dies as if the power went. */
void node_broken(struct sim_node *node);
/* Has a replica here stopped for good? Then the node is down now. */
bool node_failed(struct sim_node *node);
/* The identity of its log. */
uint64_t node_log_id(const struct sim_node *node);
/* The handlers of events. */
void node_turn(struct sim_node *node);
void node_log_written(struct sim_node *node);
void node_log_idle(struct sim_node *node);
void node_state_written(struct sim_node *node);
void node_flush(struct sim_node *node);
/* The same at any other time; false: the disk is broken, and the node with it. */
bool node_flush_store(struct sim_node *node);
/* Sends what the replicas here have to tell others; after whatever they were told. */
void node_post(struct sim_node *node);
/* The same for what shards tell other shards. */
void node_carry(struct sim_node *node);
/* To whoever leads there, as far as the member here knows; else to any member. */
void node_send_parcel(struct sim_node *node, const struct host_parcel *parcel);
/* node_reads.c: tells the host who holds each shard; runs its follower reads. */
void node_reads_follow(struct sim_node *node);
void node_reads_turn(struct sim_node *node, struct moment now);
/* Has the loop look around soon. */
void node_wake(struct sim_node *node);

/* --- Serving (node_serve.c, node_recommend.c) --------------------------------------- */

/* A call inside a node's host, with the memory of its answer, which lives as long as
 * anybody refers to it. */
struct node_call {
    struct node_call *next; /* in the free list */
    uint32_t references;
    struct list link; /* in the node's calls */
    struct sim_node *node;
    struct shard_call call;
    struct arena arena;
    struct slice command;
    struct buffer bytes; /* of the command */
    struct replica_outcome outcome;
    struct replica_query query;
    struct replica_answer answer;
    struct slice sku_id;
    struct slice location_id;
    uint32_t from;
    uint64_t attempt; /* 0: a part of a recommendation */
    struct sim_request request;
    struct node_flow *flow;
    const struct recommend_ask *ask;
    struct split_driver_call *driven;
    uint64_t cut_id;
    struct sim_rpc *rpc;
    struct shard_call *asked; /* by the handler of `rpc` */
    uint64_t away; /* while it is at another node, or waits for an attempt: which wait */
};

/* A recommendation at its coordinator; others read its questions while they work. */
struct node_flow {
    struct node_flow *next;
    uint32_t references;
    struct list link; /* in the node's flows */
    bool linked;
    struct sim_node *node;
    uint64_t epoch;
    uint32_t from;
    uint64_t attempt;
    struct arena arena;
    struct recommend_flow flow;
    struct node_call *kept; /* whose answers the flow may still read */
    uint64_t session[1];
    bool probes; /* no client has asked */
    struct regulars_probe probe;
    uint64_t due_us; /* world time of the tick that is planned */
};

void node_take_packet(struct sim_node *node, struct sim_packet *packet);
struct node_call *node_call_take(struct sim_node *node);
/* Hands the call to the host and wakes the loop. */
void node_call_submit(struct node_call *call);
/* An attempt has ended, here or elsewhere: on to the next one, or to whoever asked. */
void node_call_ended(struct node_call *call);
/* node_travel.c: false when the call is over. */
bool node_travel(struct node_call *call);
void node_travel_forward(struct node_call *call, uint64_t node_id);
/* Submits the call in a later event. */
void node_travel_pause(struct node_call *call);
void node_travel_due(struct node_call *call, uint64_t away);
void node_travel_serve(struct sim_node *node, const struct sim_packet *packet);
void node_travel_answer(struct node_call *call);
void node_travel_back(struct sim_node *node, const struct sim_packet *packet);
void node_call_ref(struct node_call *call);
void node_call_unref(struct node_call *call);
/* A reply that needs no call. */
void node_reply(struct sim_node *node, uint32_t to, uint64_t attempt,
                const struct sim_result *result);
/* Without a packet, it starts a probe of regulars.c. */
void node_flow_start(struct sim_node *node, const struct sim_packet *packet);
void node_flow_tick(struct node_flow *flow);
void node_flow_answer(struct node_flow *flow, const struct recommend_ask *ask,
                      struct node_call *call);
void node_flow_ask(struct sim_node *node, const struct sim_packet *packet);
void node_flow_part_done(struct node_call *call);
void node_flow_ref(struct node_flow *flow);
void node_flow_unref(struct node_flow *flow);
/* Lets go of what a packet holds. */
void node_packet_drop(struct sim_packet *packet);

#endif
