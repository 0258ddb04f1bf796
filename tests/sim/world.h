/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A whole cluster in one thread, made from one seed: nodes, their disks and clocks, the
 * network between them, clients that work, and a schedule of faults.
 *
 *     setup      locations, SKUs and first stock, on a good day
 *     faults     `minutes` of work while the schedule happens
 *     healing    everything is whole again: every client has to get on, within a bound
 *     reading    the clients stop; all levels and holds are read, replicas are compared
 *
 * Everything that happens is told to the history (history.h), which judges it.
 */
#ifndef SOUK_TESTS_SIM_WORLD_H
#define SOUK_TESTS_SIM_WORLD_H

#include <stdbool.h>
#include <stdint.h>

#include "server/coordinator/shard_map.h"
#include "shard/base/setting.h"
#include "tests/sim/aim.h"
#include "tests/sim/archive.h"
#include "tests/sim/archivist.h"
#include "tests/sim/chance.h"
#include "tests/sim/client.h"
#include "tests/sim/conduct.h"
#include "tests/sim/event.h"
#include "tests/sim/history.h"
#include "tests/sim/lineage.h"
#include "tests/sim/managed.h"
#include "tests/sim/network.h"
#include "tests/sim/node.h"
#include "tests/sim/people.h"
#include "tests/sim/plot.h"
#include "tests/sim/schedule.h"
#include "tests/sim/streamer.h"
#include "tests/sim/trade/trade.h"

enum {
    SIM_SKUS_MAX = 22,
    SIM_ORDER_SKUS = 3,
    SIM_LOCATIONS_MAX = 3,
    SIM_CUSTOMERS_MAX = 8,
    SIM_HASH_SEED = 7,
    SIM_NAME_BYTES = 16,
    SIM_START_US = 1000000,
    SIM_SETUP_US_MAX = 120 * 1000000,   /* a setup that takes longer is a violation */
    SIM_PROGRESS_US_MAX = 60 * 1000000, /* and so is a healed world where one is stuck */
};

enum sim_phase {
    SIM_PHASE_SETUP,
    SIM_PHASE_FAULTS,
    SIM_PHASE_HEALING,
    SIM_PHASE_READING,
    SIM_PHASE_OVER,
};

struct sim_options {
    uint64_t seed;
    enum sim_profile profile;
    unsigned nodes;
    uint64_t minutes;                    /* of faults */
    const struct sim_schedule *schedule; /* NULL: drawn from the seed */
    FILE *history;                       /* NULL: not written */
};

/* One shard and who has it. */
struct sim_shard {
    uint64_t shard_id;
    enum replica_kind kind;
    struct key_range range;
    unsigned members[SIM_NODES_MAX]; /* nodes where a replica of it runs, at least one */
    unsigned member_count;
    bool serves; /* false before the split that makes it, and after its own */
    bool birth_told;
    uint64_t parent_id;
    uint64_t listed_index; /* of the last page of its ledger */
};

struct sim_known_hold {
    struct inventory_hold_id hold;
    struct sim_hold_line lines[SIM_LINES_MAX];
    unsigned line_count;
    bool spans;  /* several shards */
    bool placed; /* by client_backorders.c: it is not replaced, merged or added to */
    unsigned advanced; /* calls by which that file took it towards shipment */
};

/* A count of one SKU that clients know to be open; number 0: none is. */
struct sim_count {
    uint64_t number;
    unsigned sku;
};

struct sim_counts {
    uint64_t events;
    uint64_t ok, fail, info;
    uint64_t operations[SIM_OPERATION_KINDS];
    uint64_t faults[SIM_FAULT_KINDS];
    uint64_t leader_changes;
    uint64_t joined;   /* replicas opened under a new id */
    uint64_t removed;  /* and closed, since the directory did not want them any more */
    uint64_t rebuilt;  /* opened in the place of damaged ones */
    uint64_t found;    /* of flipped bits, by checksums */
    uint64_t harmless; /* of flipped bits: nobody missed them at the next start */
    uint64_t dropped; /* messages, by replicas that ended since: of removed ones mostly */
    uint64_t splits, splits_begun;
    uint64_t trimmed; /* movements that retention deleted */
    uint64_t
        quiet; /* ticks of a conductor, under faults, at which a SKU replica was quiet */
    uint64_t orders, copied, triggers; /* that people_check.c has found right */
    uint64_t recalled;                 /* histories that crowd.c has */
    uint64_t list_probes; /* of regulars.c, with a cached list and a guest to be found */
    struct trade_totals trade;
    struct archivist_totals archive;
    uint64_t boots;
    uint64_t tries;     /* of operations */
    uint64_t forwarded; /* calls, from the node that was asked to another */
    uint64_t follower_reads;
    uint64_t virtual_us;
};

struct sim_world {
    struct sim_options options;
    uint64_t now_us;
    enum sim_phase phase;
    struct sim_heap heap;
    struct sim_network network;
    struct rng rng; /* SIM_STREAM_WORLD */
    struct settings settings;
    struct sim_variant variant;
    const struct shard_map *map; /* the newest */
    struct sim_lineage lineage;
    struct sim_archive archive;
    struct archivist *archivist; /* NULL: the run has no archive of its logs */
    struct sim_people people;
    struct sim_regulars regulars;
    struct trade *trade; /* NULL: the run has no traders */
    struct sim_shard shards[SIM_SHARDS_MAX];
    struct {
        uint64_t term;
        uint64_t replica_id;
        uint64_t commit;       /* as it said last */
    } leaders[SIM_SHARDS_MAX]; /* the newest of each shard */
    unsigned shard_count;
    unsigned directory; /* the place of its shard, the last one */
    struct sim_homes homes;
    struct sim_node nodes[SIM_NODES_MAX];
    unsigned node_count; /* spare ones too */
    struct sim_client clients[SIM_CLIENTS_MAX];
    unsigned client_count;
    struct sim_source sources[SIM_SOURCES];
    struct sim_watch watch;
    char sku_names[SIM_SKUS_MAX][SIM_NAME_BYTES];
    uint64_t sku_hashes[SIM_SKUS_MAX];
    unsigned
        sku_shards[SIM_SKUS_MAX]; /* places in `shards`; where shards split, one each */
    unsigned sku_count;
    bool spans;                       /* there are holds over several SKU shards */
    unsigned span_skus[SIM_SKUS_MAX]; /* what they are made of */
    unsigned span_count;
    char location_names[TRADE_LOCATION_FIRST + TRADE_LOCATIONS][SIM_NAME_BYTES];
    unsigned location_count;
    unsigned customer_count;
    struct rng members_rng; /* SIM_STREAM_MEMBERS */
    bool members_busy;      /* something may be to do about them */
    struct sim_manifest manifest;
    uint64_t next_order_us;
    uint64_t untended_until_us[SIM_SHARDS_MAX]; /* nobody looks after its members */
    struct sim_schedule schedule;
    struct sim_aim aim;
    struct sim_history history;
    struct sim_counts counts;
    uint64_t next_operation;
    uint64_t next_attempt;
    unsigned setup_next;  /* things set up so far, of the first client */
    uint64_t next_travel; /* names the waits of calls */
    struct node_call *free_calls;
    struct node_flow *free_flows;
    struct sim_known_hold holds[SIM_HOLDS_KNOWN]; /* a ring */
    unsigned hold_count;
    struct sim_count counts_open[SIM_SHARDS_MAX][SIM_LOCATIONS_MAX];
    uint64_t faults_end_us;
    uint64_t phase_begin_us;
};

/* Runs one world to its end. What was found lies in world->history.violation, until
 * world_close. */
void world_run(struct sim_world *world, const struct sim_options *options);
void world_close(struct sim_world *world);

void world_plan(struct sim_world *world, uint64_t at_us, enum sim_event_kind kind,
                uint32_t target, uint64_t epoch, void *data);
/* The world is not sound; the first word counts. */
void world_violation(struct sim_world *world, const char *invariant, const char *format,
                     ...) __attribute__((format(printf, 3, 4)));
/* The setup is done; false: the cluster is not formed yet. */
MUST_USE bool world_begin_faults(struct sim_world *world);
/* Is no client to begin anything now? Faults go on. */
bool world_lulls(const struct sim_world *world);
/* Have all clients but the first stopped? */
bool world_others_done(const struct sim_world *world);
bool world_is_settled(const struct sim_world *world);
/* Have the members of each shard applied the same? */
bool world_is_even(struct sim_world *world);
struct hash128 world_request_id(uint64_t request);
struct slice world_sku_id(const struct sim_world *world, unsigned sku);
struct slice world_location_id(const struct sim_world *world, unsigned location);
/* Of a SKU or a location, whose names are a letter and a number. */
unsigned world_number(struct slice name);
/* With those of client_backorders.c. */
unsigned world_all_skus(const struct sim_world *world);
bool world_untracked(const struct sim_world *world, unsigned sku);
struct hash128 world_customer(unsigned customer);
/* The id of the shard that has the key. */
uint64_t world_owner(const struct shard_map *map, enum shard_map_table table,
                     uint64_t hash);
/* The place of a shard id; asserts that there is one. */
unsigned world_shard(const struct sim_world *world, uint64_t shard_id);

#endif
